/* SPDX-License-Identifier: Apache-2.0
 *
 * Labels of other proxies as routes, and where these go in a jaco.yaml. */
#include "cli/deploy/routes_insert.h"

#include <string.h>

#include "libjaco/model/manifest/labels/label_routes.h"
#include "tests/lib/test.h"

#define WEB          "services:\n  web:\n    image: x\n    expose: [9000]\n    labels:\n"
#define API          "  api:\n    image: x\n    expose: [7000]\n    labels:\n"
#define PROXY(flags) "  proxy:\n    image: traefik\n    command: " flags "\n"
#define NGINX(more)                                                                                \
	"services:\n  web:\n    image: x\n    expose: [9000]\n"                                    \
	"    environment: {VIRTUAL_HOST: a.com, " more "}\n"

#define ROUTER(text)       "      traefik.http.routers." text "\n"
#define SERVICE(text)      "      traefik.http.services." text "\n"
#define MIDDLEWARE(text)   "      traefik.http.middlewares." text "\n"
#define PORT(name, port)   SERVICE(name ".loadbalancer.server.port: " port)
#define ROOT(name)         ROUTER(name ".rule: Host(`a.com`)")
#define BELOW(name, path)  ROUTER(name ".rule: Host(`a.com`) && PathPrefix(`" path "`)")
#define USES(name, option) ROUTER(name ".middlewares: m") MIDDLEWARE("m." option)
#define PASSWORD(name)     ROUTER(name ".middlewares: p") MIDDLEWARE("p.basicauth.users: u:$1$a")
#define REDIRECT(name)     USES(name, "redirectscheme.scheme: https")
#define LOGIN(url)         USES("a", "forwardauth.address: " url)
#define ERRORS(status, service)                                                                    \
	ROOT("a")                                                                                  \
	ROUTER("a.middlewares: e, m")                                                              \
	MIDDLEWARE("m.forwardauth.address: http://api:7000/")                                      \
		MIDDLEWARE("e.errors.status: " status) MIDDLEWARE("e.errors.service: " service)    \
			MIDDLEWARE("e.errors.query: /in?rd={url}")
#define AT_HOME(rule)      ROOT("a") LOGIN("http://api:7000/") ROUTER("b.rule: " HOST_AND rule)
#define HOST_AND           "Host(`a.com`) && "
#define STICKY(option)     SERVICE("a.loadbalancer.sticky.cookie." option)
#define CADDY(directive)                                                                           \
	WEB "      caddy: a.com\n      caddy.reverse_proxy: '{{upstreams 9000}}'\n"                \
	    "      caddy." directive "\n"

#define WITH_LOGIN      ", forward_auth: {url: http://api:7000/}}"
#define TO_WEB          "{domain: a.com, service: web, port: 9000"
#define TO_WEB_AT(path) "{domain: a.com, path: " path ", service: web, port: 9000"
#define WITH_PASSWORD   ", basic_auth: [{user: u, password_hash: \"$1$a\"}]}"

static const struct {
	const char *compose, *routes, *left_out;
} labels[] = {
	{WEB "      traefik.http.routers.a.rule: Host(`Shop.example.com`)\n"
	     "      traefik.http.services.a.loadbalancer.server.port: 8080\n",
	 "[{domain: shop.example.com, service: web, port: 8080}]", NULL},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`)\n",
	 "[{domain: a.com, service: web, port: 9000}]", NULL},
	{WEB "    - traefik.http.routers.a.rule=Host(`a.com`) && (PathPrefix(`/x`) || "
	     "PathPrefix(`/y/`))\n",
	 "[{domain: a.com, path: /x, service: web, port: 9000}, "
	 "{domain: a.com, path: /y, service: web, port: 9000}]",
	 NULL},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`) && PathPrefix(`/x`)\n"
	     "      traefik.http.routers.a.middlewares: s, h@docker\n"
	     "      traefik.http.middlewares.s.stripprefix.prefixes: /x\n"
	     "      traefik.http.middlewares.h.headers.customresponseheaders.X-Robots-Tag: none\n",
	 "[{domain: a.com, path: /x, service: web, port: 9000, strip_path: true, "
	 "headers: {response: {set: {x-robots-tag: none}}}}]",
	 NULL},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`)\n"
	     "      traefik.http.routers.a.middlewares: sso\n"
	     "      traefik.http.middlewares.sso.forwardauth.address: http://sso\n",
	 "[]", "forwardauth.address"},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`)\n"
	     "      traefik.http.routers.a.middlewares: gone\n",
	 "[]", "no middleware gone"},
	{WEB "      traefik.http.routers.a.rule: HostRegexp(`.+`)\n", "[]", "routers.a.rule"},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`) && !PathPrefix(`/x`)\n", "[]",
	 "routers.a.rule"},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`) && Host(`b.com`)\n", "[]",
	 "routers.a.rule"},
	{WEB "      traefik.http.routers.a.rule: PathPrefix(`/x`)\n", "[]", "routers.a.rule"},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`) oder\n", "[]", "routers.a.rule"},
	{WEB "      traefik.enable: 'false'\n"
	     "      traefik.http.routers.a.rule: Host(`a.com`)\n",
	 "[]", NULL},
	{WEB "      traefik.http.routers.a.rule: Host(`a.com`)\n"
	     "      traefik.http.routers.a.service: api@internal\n",
	 "[]", NULL},
	{WEB "      traefik.http.routers.a.rule: Host(`had.example.com`)\n", "[]", NULL},
	{WEB
	 "      caddy: a.com, http://b.com:80\n      caddy.reverse_proxy: '{{upstreams 8080}}'\n",
	 "[{domain: a.com, service: web, port: 8080}, "
	 "{domain: b.com, service: web, port: 8080, tls: off}]",
	 NULL},
	{WEB "      caddy: a.com\n      caddy.handle_path: /x/*\n"
	     "      caddy.handle_path.0_reverse_proxy: '{{upstreams h2c 8080}}'\n",
	 "[{domain: a.com, path: /x, service: web, h2c: true, port: 8080, strip_path: true}]",
	 NULL},
	{WEB "      caddy: a.com\n      caddy.reverse_proxy: '{{upstreams}}'\n"
	     "      caddy.forward_auth: sso:80\n",
	 "[]", "caddy.forward_auth"},
	{"services:\n  web:\n    image: x\n    environment:\n"
	 "      - VIRTUAL_HOST=a.com, *.b.com\n      - VIRTUAL_PORT=3000\n",
	 "[{domain: a.com, service: web, port: 3000}, "
	 "{domain: \"*.b.com\", service: web, port: 3000}]",
	 NULL},
	{"services:\n  web:\n    image: x\n    environment: {VIRTUAL_HOST: \"~^www\\\\.\"}\n", "[]",
	 "no patterns"},
	{"services:\n  web:\n    image: x\n    environment: {VIRTUAL_HOST: a.com}\n",
	 "[{domain: a.com, service: web, port: 80}]", "port: 80 is a guess"},
	/* clang-format off */

	/* Traefik: services and ports */
	{WEB ROOT("a") ROUTER("a.service: MyApp") PORT("MyApp", "81"),
	 "[{domain: a.com, service: web, port: 81}]", NULL},
	{WEB ROOT("a") ROUTER("a.service: b@docker") API PORT("b", "81"),
	 "[{domain: a.com, service: api, port: 81}]", NULL},
	{WEB ROOT("a") PORT("other-name", "81"), "[{domain: a.com, service: web, port: 81}]", NULL},
	{WEB ROOT("a") ROUTER("a.service: b@file") PORT("b", "81"), "[]", "no service b@file"},
	{WEB ROOT("a") PORT("b", "81") PORT("c", "82"), "[]", "names none"},
	{WEB ROOT("a") PORT("b", "http"), "[]", "not a port"},
	{WEB ROOT("a") PORT("b", "9000") API PORT("b", "9000"), "[" TO_WEB "}]", "one compose service"},
	{WEB ROOT("a") SERVICE("a.loadbalancer.server.scheme: https"), "[" TO_WEB ", https: true}]", NULL},
	{WEB ROOT("a") SERVICE("a.loadbalancer.server.scheme: ftp"), "[]", "server.scheme"},
	{WEB ROOT("a") STICKY("name: lb") STICKY("sameSite: None") STICKY("secure: true")
	 STICKY("maxage: 60") STICKY("httponly: true"),
	 "[" TO_WEB ", sticky: {cookie: lb, same_site: none, secure: true, ttl: 60s}}]", NULL},
	{WEB ROOT("a") STICKY("domain: a.com"), "[" TO_WEB ", sticky: {cookie: JACOID}}]", "cookie.domain"},
	{WEB ROOT("a") SERVICE("a.loadbalancer.sticky.cookie: false"), "[" TO_WEB "}]", NULL},
	{WEB ROOT("a") SERVICE("a.loadbalancer.passhostheader: false"), "[" TO_WEB "}]", "passhost"},

	/* Traefik: routers that it ignores, or serves on another port */
	{WEB ROOT("a") PROXY("--providers.docker.exposedByDefault=false"), "[]", "traefik.enable"},
	{WEB ROOT("a") "    environment: [TRAEFIK_PROVIDERS_DOCKER_EXPOSEDBYDEFAULT=false]\n",
	 "[]", "traefik.enable"},
	{WEB "      traefik.enable: true\n" ROOT("a") API BELOW("b", "/x"),
	 "[" TO_WEB "}]", "api: traefik.http.routers.b.rule: the service lacks"},
	{WEB "      traefik.enable: true\n", "[]", "no label has a rule"},
	{WEB ROOT("a") ROUTER("a.middleware: p"), "[]", "no option middleware"},
	{WEB ROOT("a") API BELOW("a", "/x"), "[]", "two different rules"},
	{WEB ROUTER("a.rule: Host('a.com')"), "[]", "routers.a.rule"},
	{WEB ROOT("a") ROUTER("a.tls.options: staff@file"), "[]", "client certificates"},
	{WEB ROOT("a") ROUTER("a.entrypoints: web-lan"), "[]", "may be internal"},
	{WEB ROOT("a") ROUTER("a.entrypoints: web") PROXY("--entrypoints.web.address=10.0.0.1:80"),
	 "[]", "may be internal"},
	{WEB ROOT("a") ROUTER("a.entrypoints: Front") PROXY("--entryPoints.Front.address :443"),
	 "[" TO_WEB "}]", NULL},

	/* Traefik: several routers for one domain */
	{WEB ROOT("a") ROUTER("a.tls: true") ROUTER("a.service: two") PORT("one", "81")
	 PORT("two", "9000") ROOT("b") ROUTER("b.service: one") REDIRECT("b"), "[" TO_WEB "}]", NULL},
	{WEB ROOT("a") ROUTER("a.entrypoints: web") REDIRECT("a") BELOW("b", "/x")
	 ROUTER("b.tls: true") PASSWORD("b"), "[" TO_WEB_AT("/x") WITH_PASSWORD "]", NULL},
	{WEB ROOT("a") REDIRECT("a") BELOW("b", "/x") ROUTER("b.tls: true"),
	 "[" TO_WEB_AT("/x") "}]", "only to redirect"},
	{WEB ROOT("a") REDIRECT("a"), "[" TO_WEB "}]", NULL},
	{WEB ROOT("a") ROUTER("a.entrypoints: web")
	 PROXY("--entrypoints.web.http.redirections.entrypoint.to=websecure"), "[]", "only to redirect"},
	{WEB ROOT("a") BELOW("b", "/x") ROUTER("b.entrypoints: web"),
	 "[" TO_WEB "}, " TO_WEB_AT("/x") "}]", NULL},
	{WEB ROUTER("a.rule: HostRegexp(`.+`)") ROUTER("a.entrypoints: web") REDIRECT("a"), "[]", NULL},
	{WEB ROOT("a") ROUTER("a.entrypoints: web") ROUTER("a.middlewares: gone@file") ROOT("b")
	 ROUTER("b.entrypoints: websecure") PASSWORD("b"), "[" TO_WEB WITH_PASSWORD "]", NULL},
	{WEB ROOT("a") ROUTER("a.tls: true") BELOW("b", "/x") ROUTER("b.entrypoints: web")
	 BELOW("c", "/x") ROUTER("c.tls: true"), "[" TO_WEB "}, " TO_WEB_AT("/x") "}]", NULL},
	{WEB ROOT("a") ROUTER("a.entrypoints: lan") ROOT("b") PASSWORD("b"),
	 "[" TO_WEB WITH_PASSWORD "]", "may be internal"},
	{WEB ROOT("a") ROUTER("a.priority: 99") API ROOT("b"), "[" TO_WEB "}]", "router a of web has"},
	{WEB ROOT("a") ROUTER("a.priority: 99") PASSWORD("a") BELOW("b", "/x"),
	 "[" TO_WEB WITH_PASSWORD "]", "precedence for a.com/x"},
	{WEB ROUTER("a.rule: Host(`a.com`) || Host(`a-longer-rule-wins.example.com`)")
	 API BELOW("b", "/x"),
	 "[" TO_WEB "}, {domain: a-longer-rule-wins.example.com, service: web, port: 9000}]",
	 "precedence for a.com/x"},
	{WEB ROUTER("a.rule: Host(`a.com`) || Path(`/x`)"), "[" TO_WEB "}]", "routers.a.rule"},

	/* Traefik: a route must not get the requests that another router restricts */
	{WEB ROOT("a") BELOW("b", "/x/") PASSWORD("b"),
	 "[" TO_WEB "}, " TO_WEB_AT("/x") WITH_PASSWORD "]", NULL},
	{WEB ROOT("a") BELOW("b", "/x") PASSWORD("b"),
	 "[" TO_WEB_AT("/x") WITH_PASSWORD "]", "router b restricts"},
	{WEB ROOT("a") BELOW("b", "/x/") USES("b", "basicauth.usersfile: /u"), "[]", "usersfile"},
	{WEB ROOT("a") ROUTER("b.rule: Host(`a.com`) && Path(`/x`)") PASSWORD("b"), "[]", "routers.b"},
	{WEB ROOT("a") ROUTER("b.rule: Method(`POST`) && !ClientIP(`10.0.0.1`)") PASSWORD("b"),
	 "[]", "routers.b"},
	{WEB ROOT("a") PASSWORD("a") BELOW("b", "/x/"), "[" TO_WEB WITH_PASSWORD "]", "a restricts"},
	{WEB ROOT("a") PASSWORD("a") BELOW("b", "/x"),
	 "[" TO_WEB WITH_PASSWORD ", " TO_WEB_AT("/x") "}]", NULL},
	{WEB ROOT("a") PASSWORD("a") ROUTER("b.rule: Host(`www.a.com`)")
	 USES("b", "redirectregex.regex: www"), "[" TO_WEB WITH_PASSWORD "]", "redirectregex"},
	{WEB ROOT("a") API BELOW("b", "/x") ROUTER("b.middlewares: sso@file"),
	 "[" TO_WEB "}]", "no middleware sso@file"},

	/* Traefik: middlewares */
	{WEB ROOT("a") USES("a", "ipallowlist.sourcerange: 10.0.0.0/8, fd00::/8"),
	 "[" TO_WEB ", allow: [\"10.0.0.0/8\", fd00::/8]}]", NULL},
	{WEB ROOT("a") USES("a", "ipallowlist.sourcerange: 10.0.0.0/8, office"), "[]", "networks only"},
	{WEB ROOT("a") USES("a", "ipallowlist.sourcerange: 10.0.0.0/8")
	 MIDDLEWARE("m.ipallowlist.ipstrategy.depth: 1"), "[]", "ipstrategy"},
	{WEB ROOT("a") ROUTER("a.middlewares: m, n") MIDDLEWARE("m.ipallowlist.sourcerange: 10.0.0.0/8")
	 MIDDLEWARE("n.ipallowlist.sourcerange: 10.0.0.1"), "[]", "two of these"},
	{WEB ROOT("a") PASSWORD("a") API MIDDLEWARE("p.basicauth.users: u:$1$a"),
	 "[" TO_WEB WITH_PASSWORD "]", NULL},
	{WEB ROOT("a") MIDDLEWARE("p.basicauth.users: u:$1$a")
	 PROXY("--entrypoints.websecure.http.middlewares=p@docker"), "[" TO_WEB WITH_PASSWORD "]", NULL},
	{WEB ROOT("a") ROUTER("a.middlewares: m@file") MIDDLEWARE("m.compress: true"), "[]", "m@file"},
	{WEB ROOT("a") ROUTER("a.middlewares: m,m,m,m,m,m,m,m,m,m,m,m,m,m,m,m,sso")
	 MIDDLEWARE("m.compress: true"), "[]", "too many middlewares"},
	{WEB ROOT("a") USES("a", "compress: true"), "[" TO_WEB ", compress: true}]", NULL},
	{WEB ROOT("a") USES("a", "ratelimit.average: 5"), "[" TO_WEB "}]", "ratelimit"},
	{WEB ROOT("a") USES("a", "headers.customrequestheaders.Upgrade: websocket"),
	 "[" TO_WEB "}]", "sets this header itself"},
	{WEB ROOT("a") USES("a", "addprefix.prefix: /public"), "[]", "addprefix"},
	{WEB BELOW("a", "/x/") USES("a", "stripprefix.prefixes: /w, /x/"),
	 "[" TO_WEB_AT("/x") ", strip_path: true}]", NULL},
	{WEB BELOW("a", "/x") USES("a", "stripprefix.prefixes: /y"), "[" TO_WEB_AT("/x") "}]", NULL},
	{WEB BELOW("a", "/x/y") USES("a", "stripprefix.prefixes: /x, /x/y"), "[]", "whole path"},

	/* Traefik: login services */
	{WEB ROOT("a") LOGIN("http://api:7000/v?rd=x") MIDDLEWARE("m.forwardauth.trustForwardHeader: true")
	 MIDDLEWARE("m.forwardauth.authResponseHeaders: Remote-User, Remote-Name") API,
	 "[" TO_WEB ", forward_auth: {url: \"http://api:7000/v?rd=x\", headers: [Remote-User, Remote-Name]}}]", NULL},
	{WEB ROOT("a") LOGIN("http://sso:7000/") API "    container_name: sso\n", "[" TO_WEB WITH_LOGIN "]", NULL},
	{WEB ROOT("a") ROUTER("a.middlewares: c") MIDDLEWARE("c.chain.middlewares: m@docker")
	 MIDDLEWARE("m.forwardauth.address: http://api:7000/") API, "[" TO_WEB WITH_LOGIN "]", NULL},
	{WEB ROOT("a") USES("a", "chain.middlewares: m"), "[]", "too many middlewares"},
	{WEB ERRORS("401-403", "sso@docker") API PORT("sso", "7000"),
	 "[" TO_WEB ", forward_auth: {url: http://api:7000/, sign_in: \"/in?rd={url}\"}}]", NULL},
	{WEB ERRORS("500-599", "sso") API PORT("sso", "7000"), "[" TO_WEB WITH_LOGIN "]", "write sign_in"},
	{WEB ERRORS("401", "pages") API, "[" TO_WEB WITH_LOGIN "]", "write sign_in"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`, `fd00::1`)") API,
	 "[" TO_WEB ", forward_auth: {url: http://api:7000/, exempt: [\"10.0.0.0/8\", fd00::1]}}]", NULL},
	{WEB AT_HOME("!ClientIP(`10.0.0.0/8`)") API, "[" TO_WEB WITH_LOGIN "]", "routers.b.rule"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`) && Method(`GET`)") API, "[" TO_WEB WITH_LOGIN "]", "routers.b.rule"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`) && PathPrefix(`/x`)") API, "[" TO_WEB WITH_LOGIN "]", "routers.b.rule"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`)") ROUTER("b.priority: 1") API, "[" TO_WEB WITH_LOGIN "]", "routers.b.rule"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`)") PASSWORD("b") API, "[]", "routers.b.rule"},
	{WEB AT_HOME("ClientIP(`10.0.0.0/8`)") ROUTER("c.rule: Host(`a.com`) && PathRegexp(`^/admin`)")
	 ROUTER("c.priority: 999") ROUTER("c.middlewares: m") API, "[" TO_WEB WITH_LOGIN "]", "routers.c.rule"},
	{WEB ROUTER("b.rule: Host(`a.com`) && ClientIP(`10.0.0.1`)"), "[]", "routers.b.rule"},
	{WEB ROOT("a") LOGIN("http://api:7000/") "      tinyauth.apps.x.users.allow: ada\n" API, "[]", "own configuration"},
	{WEB ROOT("a") LOGIN("http://api:7000/") API "      tinyauth.apps.a.users.allow: ada\n", "[]", "own configuration"},
	{WEB ROOT("a") LOGIN("http://api:7000/") API "      tinyauth.apps.b.users.allow: ada\n", "[" TO_WEB WITH_LOGIN "]", NULL},
	{WEB ROOT("b") BELOW("a", "/x") LOGIN("http://api:7000/") "      tinyauth.users: ada\n" API, "[]", "own configuration"},
	{CADDY("forward_auth: api:7000") "      caddy.forward_auth.uri: /\n      tinyauth.users: ada\n" API, "[]", "own configuration"},
	{WEB ROOT("a") LOGIN("http://sso:9091/v"), "[]", "http://sso.DEPLOYMENT:9091/v"},
	{WEB ROOT("a") LOGIN("https://api.example.com/v") API, "[]", "no service api.example.com"},
	{WEB ROOT("a") LOGIN("http://api:7000/") MIDDLEWARE("m.forwardauth.authResponseHeadersRegex: ^X-") API,
	 "[]", "authresponseheadersregex"},
	{WEB ROOT("a") USES("a", "forwardauth.authResponseHeaders: Remote-User"), "[]", "needs the URL"},
	{WEB ROOT("a") ROUTER("a.middlewares: m, n") MIDDLEWARE("m.forwardauth.address: http://api/a")
	 MIDDLEWARE("n.forwardauth.address: http://api/b") API, "[]", "two of these"},
	{WEB ROOT("a") BELOW("b", "/x/") USES("b", "forwardauth.address: http://api:0/") API,
	 "[]", "not the URL"},

	/* what jaco apply would refuse */
	{WEB ROOT("a") "    network_mode: host\n", "[" TO_WEB "}]", NULL},
	{WEB ROOT("a") PORT("a", "80") "    network_mode: host\n", "[]", "belongs to JACO"},
	{WEB ROOT("a") "    network_mode: none\n", "[]", "no address of its own"},
	{WEB ROOT("a") PORT("a", "81") "    network_mode: service:api\n" API,
	 "[{domain: a.com, service: api, port: 81}]", NULL},
	{WEB ROOT("a") STICKY("name: a b"), "[]", "not a cookie name"},
	{WEB BELOW("a", "/x//y"), "[]", "not a path prefix"},
	{WEB ROOT("a") USES("a", "headers.customresponseheaders.X-A*: a, b"),
	 "[" TO_WEB ", headers: {response: {set: {\"x-a*\": \"a, b\"}}}}]", NULL},
	{WEB ROUTER("a.rule: Host(`had.example.com`) && PathPrefix(`/x`)"),
	 "[{domain: had.example.com, path: /x, service: web, port: 9000, tls: off}]", "one tls mode"},

	/* settings that no route has */
	{WEB ROOT("a") ROUTER("a.tls.certresolver: le"), "[" TO_WEB "}]", NULL},
	{WEB ROOT("a") ROUTER("a.observability.accesslogs: false"), "[" TO_WEB "}]", "accesslogs"},
	{WEB ROOT("a") ROUTER("typo.middlewares: p"), "[" TO_WEB "}]", "has no rule"},
	{WEB ROOT("a") "      traefik.frontend.auth.basic: u\n", "[" TO_WEB "}]", "auth.basic"},
	{WEB ROOT("a") REDIRECT("a") MIDDLEWARE("m.redirectscheme.port: 8443"), "[" TO_WEB "}]", "scheme.port"},
	{CADDY("reverse_proxy.header_up: X-A b"), "[" TO_WEB "}]", "header_up"},
	{CADDY("tls: internal"), "[" TO_WEB "}]", "caddy.tls"},
	{WEB "      caddy: a.com:8443\n      caddy.reverse_proxy: '{{upstreams 9000}}'\n", "[" TO_WEB "}]", "80 and 443"},
	{WEB "      caddy: a.com/x\n      caddy.reverse_proxy: '{{upstreams 9000}}'\n", "[]", "site's path"},
	{NGINX("HSTS: 'off'"), "[" TO_WEB "}]", "hsts"},
	{NGINX("") "    labels: [com.github.nginx-proxy.nginx-proxy.ssl_verify_client=on]\n", "[]", "verify"},

	/* Caddy */
	{CADDY("forward_auth: api:7000") "      caddy.forward_auth.uri: /\n"
	 "      caddy.forward_auth.copy_headers: A B\n" API,
	 "[" TO_WEB ", forward_auth: {url: http://api:7000/, headers: [A, B]}}]", NULL},
	{CADDY("forward_auth: /admin/* api:7000") "      caddy.forward_auth.uri: /\n" API, "[]", "forward_auth"},
	{CADDY("forward_auth: api:7000") "      caddy.forward_auth.uri: /\n"
	 "      caddy.forward_auth.copy_headers: A>B\n" API, "[]", "not a header"},
	{WEB "      caddy: a.com\n      caddy.reverse_proxy: '{{upstreams https}}'\n",
	 "[{domain: a.com, service: web, https: true, port: 443}]", NULL},

	/* nginx-proxy */
	{NGINX("VIRTUAL_PROTO: https"), "[" TO_WEB ", https: true}]", NULL},
	{"services:\n  web: {image: x, expose: [81, 82], environment: [VIRTUAL_HOST=a.com]}\n",
	 "[{domain: a.com, service: web, port: 80}]", NULL},
	{NGINX("VIRTUAL_PORT: ''"), "[" TO_WEB "}]", NULL},
	{NGINX("VIRTUAL_PATH: '~^/(x|y)/'"), "[]", "VIRTUAL_PATH"},
	{NGINX("VIRTUAL_PATH: /x/, VIRTUAL_DEST: /y/"), "[]", "VIRTUAL_DEST"},
	{NGINX("VIRTUAL_PATH: /x/, VIRTUAL_DEST: /x/"), "[" TO_WEB_AT("/x") "}]", NULL},
	{NGINX("VIRTUAL_HOST_MULTIPORTS: 'b.com:'"), "[]", "each port"},
	{NGINX("EXTERNAL_HTTP_PORT: 8080"), "[]", "80 and 443"},
	{NGINX("") "  proxy: {image: nginx-proxy, volumes: ['/srv/p:/etc/nginx/htpasswd']}\n",
	 "[]", "htpasswd"},
	{NGINX("") "  web2: {image: x, expose: [80], environment: "
	 "{VIRTUAL_HOST: a.com, NETWORK_ACCESS: internal}}\n", "[]", "another service"},
	{WEB "      VIRTUAL_HOST: a.com\n", "[]", NULL},
	/* clang-format on */
};

static const char *text_of(const struct jaco_yaml_node *routes, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	routes_add_flow(&text, routes);
	return jaco_arena_strdup(arena, jaco_buf_str(&text));
}

static struct jaco_yaml_node *parse(const char *text, struct jaco_arena *arena)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_yaml_node *node = jaco_yaml_parse("x", text, strlen(text), arena, &findings);

	JT_NOT_NULL(node);
	return node;
}

static struct jaco_label_routes translate(const char *text, struct jaco_arena *arena)
{
	static const char jaco_text[] = "deployment: shop\n";
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_document jaco = {"jaco.yaml", jaco_text, sizeof(jaco_text) - 1};
	struct jaco_document compose = {"compose.yaml", text, strlen(text)};
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_manifest_load(&jaco, &compose, &findings, &manifest, &err), &err);
	return jaco_label_routes(manifest, parse(text, arena),
				 parse("[{domain: HAD.example.com, tls: off}]", arena), arena);
}

JT_CASE(labels_become_routes_or_are_left_out_with_a_reason)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(labels); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct jaco_label_routes found = translate(labels[i].compose, &arena);
		const char *routes = text_of(found.routes, &arena);
		const char *reason = found.left_out.n ? found.left_out.items[0] : NULL;

		if (strcmp(routes, labels[i].routes) != 0 || !reason != !labels[i].left_out ||
		    (reason && !strstr(reason, labels[i].left_out)))
			fail_msg("%s\nroutes: %s\nleft out: %s", labels[i].compose, routes,
				 reason ? reason : "nothing");
	}
}

JT_CASE(no_route_is_made_if_some_labels_were_not_read)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_label_routes found;

	jaco_buf_add_str(&text, WEB ROOT("a"));
	for (int i = 0; i < 40; i++)
		jaco_buf_printf(&text, "      traefik.filler%d: x%02000d\n", i, 0);
	jaco_buf_add_str(&text, PASSWORD("a"));
	found = translate(jaco_buf_str(&text), &arena);
	JT_EQ(found.routes->n, 0);
	JT_NOT_NULL(strstr(found.left_out.items[0], "too many labels"));
}

/* Before and after; NULL: it has no place for a route. */
static const struct {
	const char *before, *after;
} places[] = {
	{"deployment: a", "deployment: a\nroutes:\n  - {domain: new}\n"},
	{"  deployment: a\n", "  deployment: a\n  routes:\n    - {domain: new}\n"},
	{"routes:\n- domain: old # why\n  port: 80\n\n# next\nservices: []\n",
	 "routes:\n- domain: old # why\n  port: 80\n- {domain: new}\n\n# next\nservices: []\n"},
	{"routes:\n    - {domain: old}\nservices: []\n",
	 "routes:\n    - {domain: old}\n    - {domain: new}\nservices: []\n"},
	{"routes: [{domain: old, allow: [10.0.0.0/8]}] # all\n",
	 "routes: [{domain: old, allow: [10.0.0.0/8]}, {domain: new}] # all\n"},
	{"routes: []\nservices: []\n", "routes: [{domain: new}]\nservices: []\n"},
	{"routes:\nservices: []\n", "routes:\n  - {domain: new}\nservices: []\n"},
	{"{deployment: a}\n", NULL},
};

JT_CASE(new_routes_follow_the_old_ones_and_change_nothing_else)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(places); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
		struct jaco_document jaco = {"jaco.yaml", places[i].before,
					     strlen(places[i].before)};
		const struct jaco_yaml_node *routes = parse("[{domain: new}]", &arena);
		struct jaco_err err = JACO_ERR_INIT;

		if (places[i].after) {
			JT_OK(routes_insert(&jaco, routes, &arena, &out, &err), &err);
			JT_STR(jaco_buf_str(&out), places[i].after);
		} else {
			JT_FAILS_WITH(routes_insert(&jaco, routes, &arena, &out, &err),
				      VALIDATION_FAILED, "no place", &err);
		}
	}
}

JT_MAIN(JT_RUN(labels_become_routes_or_are_left_out_with_a_reason),
	JT_RUN(no_route_is_made_if_some_labels_were_not_read),
	JT_RUN(new_routes_follow_the_old_ones_and_change_nothing_else))
