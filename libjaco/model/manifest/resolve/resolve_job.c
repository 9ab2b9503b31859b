/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_job.c - turns each job into a service that serves no requests.  It inherits image,
 * networks, volumes and environment from the service that it names. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

struct jobs {
	struct resolve *resolve;
	struct jaco_manifest *manifest;
	size_t n_compose; /* services before any job was added */
};

static void job_error(struct jobs *jobs, size_t index, struct jaco_pos pos, enum jaco_code code,
		      const char *remedy, const char *message)
{
	struct jaco_read *read = jobs->resolve->read;

	jaco_findings_error(read->findings, code, pos,
			    jaco_arena_printf(read->arena, "jobs[%zu]", index), remedy, "%s",
			    message);
}

/* A job joins the service's networks, but without its DNS names and fixed addresses. */
static void job_clear_names(struct jobs *jobs, struct jaco_service *s)
{
	struct jaco_attachment *own = jaco_arena_alloc_n(
		jobs->resolve->read->arena, s->n_attachments + 1, sizeof(*own));

	for (size_t i = 0; i < s->n_attachments; i++) {
		own[i] = s->attachments[i];
		own[i].aliases = (struct jaco_strings){.n = 0};
		own[i].mac_address = NULL;
		own[i].address = 0;
		own[i].address6 = NULL;
	}
	s->attachments = own;
	s->dns_names = (struct jaco_strings){.n = 0};
	s->mac_address = s->hostname = s->domainname = NULL;
}

static void job_convert(struct jobs *jobs, struct jaco_service *s, const struct overlay_job *job)
{
	struct jaco_job *own =
		jaco_arena_memdup(jobs->resolve->read->arena, &job->job, sizeof(*own));

	own->needs = s->job ? s->job->needs : s->depends_on;
	own->n_needs = s->job ? s->job->n_needs : s->n_depends_on;
	s->job = own;
	job_clear_names(jobs, s);
	s->n_ports = s->n_expose = s->n_depends_on = 0;
	s->default_probe_port = 0;
	s->is_routed = false;
	s->healthcheck =
		(struct jaco_healthcheck){.is_set = true, .kind = JACO_HEALTHCHECK_DISABLED};
	s->probe = (struct jaco_probe){.kind = JACO_PROBE_NONE};
	s->post_start = s->pre_stop = (struct jaco_hooks){.n = 0};
	s->restart = (struct jaco_restart){.kind = JACO_RESTART_NO, .is_set = true};
	s->is_one_shot = true;
	s->is_needed = s->proxy_protocol = false;
	s->replicas = s->per_host = 0;
	if (s->placement == JACO_PLACE_GLOBAL)
		s->placement = JACO_PLACE_SPREAD;
	if (job->command.is_set)
		s->command = job->command;
	if (job->user)
		s->user = job->user;
}

/* Does a dependency, route or published port need the service @name to keep running? */
static bool job_is_service_needed(const struct jobs *jobs, const char *name)
{
	const struct jaco_manifest *manifest = jobs->manifest;

	for (size_t i = 0; i < jobs->n_compose; i++)
		if (JACO_FIND(manifest->services[i].depends_on, manifest->services[i].n_depends_on,
			      .service, name))
			return true;
	for (size_t i = 0; i < manifest->n_routes; i++)
		if (jaco_route_has(&manifest->routes[i], name))
			return true;
	return JACO_FIND(manifest->published, manifest->n_published, .service, name);
}

/* Turn the compose service with the job's name into the job, so that it runs only on schedule. */
static void job_adopt_service(struct jobs *jobs, size_t index, const struct overlay_job *job,
			      struct jaco_service *s)
{
	if (s->job)
		job_error(jobs, index, job->pos, JACO_VALIDATION_FAILED,
			  "give each a name of its own",
			  jaco_arena_printf(jobs->resolve->read->arena,
					    "two jobs have the name \"%.63s\"", job->name));
	else if (job->service || job->command.is_set)
		job_error(jobs, index, job->pos, JACO_VALIDATION_FAILED,
			  jaco_arena_printf(jobs->resolve->read->arena,
					    "rename the job, and write service: %.63s",
					    job->service ? job->service : job->name),
			  jaco_arena_printf(jobs->resolve->read->arena,
					    "\"%.63s\" is already the name of a service",
					    job->name));
	else if (job_is_service_needed(jobs, job->name))
		job_error(jobs, index, job->pos, JACO_VALIDATION_FAILED,
			  "rename the job, and write service: and command:",
			  jaco_arena_printf(jobs->resolve->read->arena,
					    "service \"%.63s\" has a route, a port or a dependent, "
					    "but a job with its name would run it only on schedule",
					    job->name));
	else
		job_convert(jobs, s, job);
}

static void job_add_service(struct jobs *jobs, size_t index, const struct overlay_job *job)
{
	struct jaco_manifest *manifest = jobs->manifest;
	struct jaco_service *own =
		JACO_FIND(manifest->services, manifest->n_services, .name, job->name);
	struct jaco_service *of, *s;

	if (own) {
		job_adopt_service(jobs, index, job, own);
		return;
	}
	of = job->service ? JACO_FIND(manifest->services, jobs->n_compose, .name, job->service)
			  : NULL;
	if (!of) {
		job_error(jobs, index, job->service ? job->service_pos : job->pos,
			  JACO_UNKNOWN_SERVICE, "name a service of the compose file",
			  job->service
				  ? jaco_arena_printf(jobs->resolve->read->arena,
						      "service \"%.63s\" is not in the compose "
						      "file",
						      job->service)
				  : "a job needs a service to run in");
		return;
	}
	s = &manifest->services[manifest->n_services++];
	*s = *of;
	s->name = job->name;
	s->pos = job->pos;
	s->copy_of = of->copy_of ? of->copy_of : of->name;
	s->n_gates = 0; /* permission to run the service covers its jobs */
	s->is_privileged = false;
	job_convert(jobs, s, job);
}

void jaco_resolve_jobs(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;
	const struct overlay *overlay = resolve->overlay;
	struct jobs jobs = {resolve, manifest, manifest->n_services};

	for (size_t i = 0; i < overlay->n_jobs; i++)
		job_add_service(&jobs, i, &overlay->jobs[i]);
	JACO_SORT(manifest->services, manifest->n_services, name);
}
