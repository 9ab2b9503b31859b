libjaco_status = static_library('jaco-status',
    files('summary.c'),
    files('changes.c', 'conditions.c', 'conditions_backup.c', 'conditions_certificate.c', 'conditions_dashboard.c',
          'conditions_data.c', 'conditions_deployment.c', 'conditions_item.c', 'conditions_job.c',
          'conditions_network.c', 'conditions_node.c', 'conditions_operation.c', 'conditions_replica.c',
          'deadline.c',
          'explain.c', 'explain_cert.c', 'explain_chain.c', 'explain_deployment.c', 'explain_job.c',
          'explain_ingress.c', 'explain_login.c', 'symptoms.c',
          'explain_placement.c', 'explain_replica.c', 'explain_route.c', 'integrity_alarms.c', 'legacy.c', 'remedy.c',
          'report.c', 'report_backups.c', 'report_event.c', 'report_ingress.c', 'report_operation.c',
          'report_status.c', 'report_volumes.c', 'shown.c'),
    files('conditions_requests.c', 'conditions_standby.c', 'explain_cause.c', 'requests.c', 'standby.c'),
    dependencies: dep_rules)
dep_status = declare_dependency(link_with: libjaco_status, dependencies: dep_rules)
