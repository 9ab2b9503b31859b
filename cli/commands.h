/* SPDX-License-Identifier: Apache-2.0
 *
 * commands.h - what main.c's table points to, by the folder that holds it. */
#pragma once

#include "cli/command/cli.h"

#define CLI_RUN(name) int name(struct cli *cli, struct jaco_err *err)

/* backup/ */
CLI_RUN(storage_setup);
CLI_RUN(storage_key);
CLI_RUN(backups_run);
CLI_RUN(backups_drill);
CLI_RUN(backups_prune);
CLI_RUN(backups_list);
CLI_RUN(browse_files);
CLI_RUN(restore_run);

/* cluster/ */
CLI_RUN(domain_command);
CLI_RUN(cluster_init);
CLI_RUN(cluster_status);
CLI_RUN(cluster_leader_transfer);
CLI_RUN(cluster_recover);
CLI_RUN(node_cordon);
CLI_RUN(node_uncordon);
CLI_RUN(node_label);
CLI_RUN(node_resume);
CLI_RUN(node_take_ports);
CLI_RUN(node_rotate_key);
CLI_RUN(node_issue_join_token);
CLI_RUN(node_join);
CLI_RUN(node_disk);
CLI_RUN(node_drain);
CLI_RUN(node_handover);
CLI_RUN(node_remove);
CLI_RUN(rebalance_run);
CLI_RUN(hooks_add);
CLI_RUN(hooks_list);
CLI_RUN(hooks_remove);
CLI_RUN(hooks_test);
CLI_RUN(token_issue);
CLI_RUN(token_revoke);
CLI_RUN(token_list);
CLI_RUN(cert_renew);
CLI_RUN(cert_dns);
CLI_RUN(cert_import);
CLI_RUN(cert_remove);
CLI_RUN(registry_login);
CLI_RUN(registry_logout);
CLI_RUN(registry_list);
CLI_RUN(backup_take);
CLI_RUN(backup_verify);
CLI_RUN(backup_restore);
/* On a new member: start JACO at boot, and keep the IPv6 default route (forwarding.h). */
void cluster_set_up_host(struct cli *cli);
/* Before this node becomes a member.  Errors: VALIDATION_FAILED - ipam_pool overlaps
 * a route of this host, whose interface the text names. */
int cluster_preflight(struct cli *cli, struct jaco_err *err);

/* connect/ */
CLI_RUN(context_add);
CLI_RUN(context_import);
CLI_RUN(context_use);
CLI_RUN(context_remove);
CLI_RUN(context_list);
CLI_RUN(dial_stdio);
CLI_RUN(completion_print);
CLI_RUN(completion_words);
CLI_RUN(version_print);

/* container/ */
CLI_RUN(logs_stream);
CLI_RUN(exec_run);
CLI_RUN(cp_run);
CLI_RUN(forward_run);

/* dashboard/ */
CLI_RUN(dashboard_run);
CLI_RUN(publish_dashboard);
CLI_RUN(publish_withdraw);

/* deploy/ */
CLI_RUN(deploy_apply);
CLI_RUN(deploy_diff);
CLI_RUN(deploy_validate);
CLI_RUN(routes_run);
CLI_RUN(deploy_config);
CLI_RUN(deploy_rollback);
CLI_RUN(deploy_history);
CLI_RUN(deploy_secret);
CLI_RUN(env_list);
CLI_RUN(env_get);
CLI_RUN(env_export);
CLI_RUN(env_set);
CLI_RUN(env_unset);
CLI_RUN(override_maintenance);
CLI_RUN(override_password);
CLI_RUN(operate_scale);
CLI_RUN(operate_restart);
CLI_RUN(operate_stop);
CLI_RUN(operate_start);
CLI_RUN(operate_delete);
/* The volumes of a deployment on all nodes, once no container uses them.  @is_known: it was there
 * until now. */
int operate_remove_data(struct cli *cli, const char *deployment, bool is_known,
			struct jaco_err *err);

/* fleet/ */
CLI_RUN(server_add);
CLI_RUN(server_key_add);
CLI_RUN(server_key_list);
CLI_RUN(server_key_remove);
CLI_RUN(server_list);
CLI_RUN(server_remove);
CLI_RUN(server_exec);
CLI_RUN(server_push);
CLI_RUN(server_reboot);
CLI_RUN(server_replace);
CLI_RUN(server_update);
CLI_RUN(server_trust);
CLI_RUN(server_upgrade);
CLI_RUN(self_upgrade);
CLI_RUN(server_git);

/* follow/ */
CLI_RUN(job_list);
CLI_RUN(job_history);
CLI_RUN(operate_schedule);

/* host/ */
CLI_RUN(doctor_run);
CLI_RUN(supervise_run);
/* Where jaco-<name> is: below @libexec, or installed, or in a build tree beside us. */
int supervise_find_binary(const char *libexec, const char *name, char out[static 4096],
			  struct jaco_err *err);

/* image/ */
CLI_RUN(image_list);
CLI_RUN(image_prune);
CLI_RUN(image_push);

/* import/ */
CLI_RUN(data_import);

/* inspect/ */
CLI_RUN(status_run);
CLI_RUN(get_deployments);
CLI_RUN(get_deployment);
CLI_RUN(get_replicas);
CLI_RUN(get_running);
CLI_RUN(get_replica);
CLI_RUN(get_routes);
CLI_RUN(get_route);
CLI_RUN(get_ports);
CLI_RUN(get_nodes);
CLI_RUN(get_node);
CLI_RUN(get_subnets);
CLI_RUN(get_volumes);
CLI_RUN(get_certs);
CLI_RUN(get_rollouts);
CLI_RUN(explain_run);
CLI_RUN(top_run);
CLI_RUN(net_mesh);
CLI_RUN(net_scopes);
CLI_RUN(net_create);
CLI_RUN(net_remove);
CLI_RUN(net_can);
CLI_RUN(net_exposure);
CLI_RUN(net_proxies);
CLI_RUN(audit_list);
CLI_RUN(events_run);
CLI_RUN(debug_rpc);
CLI_RUN(debug_daemons);
CLI_RUN(debug_describe);
/* jaco status --without @host */
int without_run(struct cli *cli, const char *host, struct jaco_err *err);

/* volume/ */
CLI_RUN(volume_export);
CLI_RUN(volume_import);
CLI_RUN(volume_move);
CLI_RUN(protection_run);
CLI_RUN(promote_run);
CLI_RUN(volume_remove);

/* backup/loss.c */
CLI_RUN(loss_dismiss);
CLI_RUN(loss_export);
CLI_RUN(loss_open);
