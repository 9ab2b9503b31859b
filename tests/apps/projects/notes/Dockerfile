FROM example/django:4.2
WORKDIR /app
RUN install -d -o app -g app media
USER app
ENV DJANGO_SETTINGS_MODULE=notes.settings
ENTRYPOINT ["/app/entrypoint"]
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "notes.wsgi"]
COPY . .
