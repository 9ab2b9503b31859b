/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/terminal/screen.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "libjaco/base/str.h"

static size_t screen_height(void)
{
	struct winsize size;

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 2 ? size.ws_row - 1U
									       : 24;
}

static size_t screen_count_lines(const char *text)
{
	size_t n = 0;

	for (; *text; text++)
		n += *text == '\n';
	return n;
}

static void screen_draw(struct screen *screen)
{
	const char *at = jaco_buf_str(&screen->text), *end;
	size_t height = screen_height(), n = screen_count_lines(at);

	screen->first = JACO_MIN(screen->first, n > height ? n - height : 0);
	for (size_t i = 0; i < screen->first; i++)
		at += strcspn(at, "\n") + 1;
	end = at;
	for (size_t i = 0; i < height && *end; i++)
		end += strcspn(end, "\n") + 1;
	/* disable wrapping; erase each line first, as erasing afterwards clears the last column */
	printf("\033[H\033[?7l");
	for (; at < end; at += strcspn(at, "\n") + 1)
		printf("\033[K%.*s\n", (int)strcspn(at, "\n"), at);
	printf("\033[J\033[%zu;1H\033[7m q quit%s%s%s \033[0m\033[?7h", height + 1,
	       n > height ? "  arrows scroll" : "", *screen->keys ? "  " : "", screen->keys);
	fflush(stdout);
}

/* Returns false if @key is not a scroll key. */
static bool screen_scroll(struct screen *screen, const char *key)
{
	static const struct {
		const char *key;
		enum { LINE, PAGE, ALL } by;
		bool is_up;
	} keys[] = {{"\033[A", LINE, true}, {"k", LINE, true},       {"\033[B", LINE, false},
		    {"j", LINE, false},     {"\033[5~", PAGE, true}, {"\033[6~", PAGE, false},
		    {" ", PAGE, false},     {"\033[H", ALL, true},   {"g", ALL, true},
		    {"\033[F", ALL, false}, {"G", ALL, false}};
	size_t page = screen_height() - 1, lines = screen_count_lines(jaco_buf_str(&screen->text)),
	       step;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++) {
		if (strcmp(keys[i].key, key) != 0)
			continue;
		step = keys[i].by == LINE ? 1 : keys[i].by == PAGE ? page : lines;
		if (keys[i].is_up)
			screen->first -= JACO_MIN(step, screen->first);
		else
			screen->first += step;
		screen_draw(screen);
		return true;
	}
	return false;
}

/* A second request to quit exits at once, in case the cluster is not responding. */
static void screen_quit(struct screen *screen)
{
	if (screen->is_done) {
		screen_close(screen);
		_exit(0);
	}
	screen->is_done = true;
}

/* Length in bytes of the first key in @text: one character, or a whole CSI escape sequence. */
static size_t screen_key_length(const char *text)
{
	size_t n = 2;

	if (text[0] != '\033' || text[1] != '[')
		return 1;
	n += strspn(text + n, "0123456789;");
	return n + (text[n] != '\0');
}

/* Keys typed quickly, or while the program was busy, arrive together. */
static void screen_on_input(struct jaco_io *io, unsigned events, void *ctx)
{
	struct screen *screen = ctx;
	char typed[64], key[sizeof(typed)];
	ssize_t n = read(STDIN_FILENO, typed, sizeof(typed) - 1);

	if (n <= 0) {
		jaco_io_stop(io);
		return;
	}
	typed[n] = '\0';
	for (const char *at = typed; *at; at += strlen(key)) {
		(void)jaco_str_format(key, sizeof(key), "%.*s", (int)screen_key_length(at), at);
		if (key[0] == 'q')
			screen_quit(screen);
		else if (!screen_scroll(screen, key) && key[0] != '\033' && screen->on_key)
			screen->on_key(screen->ctx, key[0]);
	}
}

static void screen_on_signal(struct jaco_signal *sig, int signo, void *ctx)
{
	struct screen *screen = ctx;

	if (signo != SIGWINCH) {
		screen_quit(screen);
		return;
	}
	cli_measure(screen->cli);
	screen->on_key(screen->ctx, 0);
}

void screen_open(struct screen *screen, struct cli *cli)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH};
	struct termios keys;

	screen->cli = cli;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(signals); i++)
		jaco_signal_start(&cli->loop, &screen->signals[i], signals[i], screen_on_signal,
				  screen);
	screen->has_keys = tcgetattr(STDIN_FILENO, &screen->before) == 0;
	if (screen->has_keys) {
		keys = screen->before;
		keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		keys.c_cc[VSUSP] = _POSIX_VDISABLE;
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &keys);
		jaco_io_start(&cli->loop, &screen->input, STDIN_FILENO, JACO_IO_READ,
			      screen_on_input, screen);
	}
	fputs("\033[?1049h\033[?25l", stdout);
}

void screen_show(struct screen *screen, const struct jaco_buf *text)
{
	jaco_buf_reset(&screen->text);
	jaco_buf_add(&screen->text, text->data, text->n);
	screen_draw(screen);
}

void screen_close(struct screen *screen)
{
	if (!screen->cli)
		return;
	if (screen->has_keys) {
		jaco_io_stop(&screen->input);
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &screen->before);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(screen->signals); i++)
		jaco_signal_stop(&screen->signals[i]);
	fputs("\033[?25h\033[?1049l", stdout);
	fflush(stdout);
	jaco_buf_fini(&screen->text);
}
