# Alert rules for Prometheus. docs/guides/operating/monitoring.md says how to load them.
#
# They expect a scrape job with the name "tidemill", in which the label `instance` of each target is
# the name of its tidemill job. "critical" is worth waking somebody: results have stopped, or soon
# will. "warning" can wait for the morning.
groups:
  - name: tidemill-running
    rules:
      - alert: TidemillDown
        expr: up{job="tidemill"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          remedy: >-
            `systemctl status tidemill@{{ $labels.instance }}` shows why it exited. If it is running,
            the Targets page of Prometheus shows why it cannot be scraped.

      - alert: TidemillNotScraped
        expr: absent(up{job="tidemill"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No scrape job has the name "tidemill", so a job that exits raises no alert.
          remedy: Give the scrape job that name, or change the name in the rules.

      - alert: TidemillRestarts
        expr: resets(tidemill_uptime_seconds[30m]) >= 3
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has started three times or more in 30 minutes."
          remedy: "`journalctl -u tidemill@{{ $labels.instance }}` shows the reason for each exit."

      - alert: TidemillHangs
        expr: >-
          time() - tidemill_last_batch_timestamp_seconds > 2 * tidemill_batch_interval_seconds + 300
          and tidemill_ready == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not finished a batch for minutes."
          remedy: >-
            Run `tidemill health {{ $labels.instance }}`, and look for disk errors in `dmesg`.
            A restart loses nothing that was committed. If the job is healthy, its machine's clock is
            behind that of Prometheus.

      - alert: TidemillNotReady
        expr: tidemill_ready == 0 and tidemill_paused == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running, but has not been ready for five minutes."
          remedy: >-
            `tidemill why {{ $labels.instance }}` names the source, output or disk that it waits for.
            Fix that, and the job resumes automatically.

      - alert: TidemillPaused
        expr: tidemill_paused == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has been paused for an hour."
          remedy: Run `tidemill resume {{ $labels.instance }}`.

      - alert: TidemillReloadWithdrawn
        expr: tidemill_troubles{kind="reload_withdrawn"} > 0
        labels: { severity: warning }
        annotations:
          summary: "The new script of {{ $labels.instance }} failed, and the previous one was restored."
          remedy: >-
            `tidemill undo --repair {{ $labels.instance }}` repairs the new script's results. Then fix
            the script, and reload it.

      - alert: TidemillReloadRefused
        expr: tidemill_troubles{kind="reload_refused"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has refused a new script. Its next start may fail."
          remedy: >-
            `tidemill errors {{ $labels.instance }}` shows the reason. Fix the file or put the old one
            back, and reload.

      - alert: TidemillOtherScript
        expr: tidemill_troubles{kind="other_script"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs a script file other than the one in its start command."
          remedy: >-
            `tidemill why {{ $labels.instance }}` names both files. Copy the script to the job's own file,
            and reload the job with that file.

      - alert: TidemillClockJumped
        expr: increase(tidemill_clock_jumps_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The system clock of {{ $labels.instance }} has jumped."
          remedy: Check `timedatectl`. The job's log shows whether a watermark must be reset.

  - name: tidemill-input
    rules:
      # Over five minutes of input is unread. The minimums ignore an unfinished last line, and the
      # offsets that Kafka's transaction markers use.
      - alert: TidemillFallsBehind
        expr: >-
          (tidemill_source_file_lag_bytes > 1e6) > on (job, instance) group_left ()
            (300 + tidemill_batch_interval_seconds) * rate(tidemill_read_bytes_total[10m])
          or (tidemill_source_received_lag_bytes > 1e6) > on (job, instance) group_left ()
            (300 + tidemill_batch_interval_seconds) * rate(tidemill_read_bytes_total[10m])
          or (tidemill_source_lag_messages > 1000) > on (job, instance) group_left ()
            (300 + tidemill_batch_interval_seconds) * rate(tidemill_records_total[10m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is more than five minutes behind in {{ $labels.id }}."
          remedy: >-
            `tidemill why {{ $labels.instance }}` and `tidemill profile {{ $labels.instance }}` show
            where the time goes. After an outage the lag shrinks by itself.

      - alert: TidemillSlowBatches
        expr: >-
          rate(tidemill_processing_delay_seconds_sum[10m])
          / rate(tidemill_processing_delay_seconds_count[10m]) > tidemill_batch_interval_seconds
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The batches of {{ $labels.instance }} take longer than their interval."
          remedy: >-
            `tidemill why {{ $labels.instance }}` shows which part is slow. Raise the option batch,
            or give the job more cores or a faster disk.

      - alert: TidemillInputRefused
        expr: increase(tidemill_source_refused_total[15m]) > 0
        for: 20m # so that a single rejected client does not fire it
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps refusing input on {{ $labels.id }}."
          remedy: The job logs each reason once, such as a wrong token or too many clients.

      - alert: TidemillFileUnreadable
        expr: tidemill_troubles{kind="file_unreadable"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} skips input files that it cannot read."
          remedy: "`tidemill why {{ $labels.instance }}` names one. Check its permissions."

      - alert: TidemillRecordsFail
        expr: rate(tidemill_failed_records_total[10m]) > 0.01 * rate(tidemill_records_total[10m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            More than 1 % of the records of {{ $labels.instance }} fail. The job stops at max_error_ratio.
          remedy: "`tidemill errors {{ $labels.instance }}` shows the reasons. Fix the script or the sender."

      - alert: TidemillDeadLetters
        expr: tidemill_kept_dead_letters > 0 unless tidemill_drops_dead_letters == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has dead letters: records that failed."
          remedy: >-
            Read `tidemill errors {{ $labels.instance }}`, fix and reload the script, and run
            `tidemill retry {{ $labels.instance }}`. Or move their files away.

      - alert: TidemillDeadLettersNearLimit
        expr: >-
          tidemill_kept_dead_letter_bytes > 0.8 * tidemill_kept_dead_letter_limit_bytes
          unless tidemill_drops_dead_letters == 1
        labels: { severity: critical }
        annotations:
          summary: "The dead letters of {{ $labels.instance }} are near dead_letters_max. The job stops at that limit."
          remedy: >-
            Retry them, move their files out of dead_letters/, raise the option, or set
            dead_letters_when_full.

      - alert: TidemillLateRecords
        expr: rate(tidemill_late_records_total[10m]) > 0.001 * rate(tidemill_records_total[10m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More than 0.1 % of the records of {{ $labels.instance }} arrive too late to be counted."
          remedy: >-
            `tidemill errors {{ $labels.instance }}` shows them. Fix the sender's clock, raise
            max_delay, or set correct_for.

      - alert: TidemillWatermarkStuck
        expr: >-
          tidemill_watermark_timestamp_seconds == tidemill_watermark_timestamp_seconds offset 30m
          and on (job, instance, id) increase(tidemill_operator_records_in_total[10m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            Records reach {{ $labels.id }} of {{ $labels.instance }}, but its watermark is not
            advancing, so no window closes.
          remedy: "`tidemill why {{ $labels.instance }}` names the file, client or partition that holds it back."

      - alert: TidemillRecordsAhead
        expr: increase(tidemill_ahead_records_total[15m]) > 0 or tidemill_feed_ahead == 1
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "Records of {{ $labels.instance }} have times in the future."
          remedy: >-
            `tidemill why {{ $labels.instance }}` shows them. Fix the sender's clock, or set zone or
            max_ahead.

      - alert: TidemillMatchesDropped
        expr: increase(tidemill_operator_dropped_matches_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.id }} of {{ $labels.instance }} has dropped open matches."
          remedy: Shorten the pattern's within, or raise its max_open.

      - alert: TidemillLookupFails
        expr: tidemill_lookup_up == 0 or tidemill_table_up == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot query or refresh {{ $labels.id }}."
          remedy: "`tidemill why {{ $labels.instance }}` shows the reason. Fix the server or the file."

  - name: tidemill-output
    rules:
      - alert: TidemillOutputWaits
        expr: tidemill_output_backlog_age_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Rows of {{ $labels.instance }} have waited five minutes for {{ $labels.id }}."
          remedy: >-
            `tidemill why {{ $labels.instance }}` shows the target's error. The rows are sent
            automatically when the target recovers.

      - alert: TidemillBacklogNearLimit
        expr: tidemill_output_backlog_bytes > 0.8 * (tidemill_output_backlog_limit_bytes > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            The backlog of {{ $labels.id }} is nearly full. When it is full, {{ $labels.instance }}
            stops reading input, or drops rows.
          remedy: Fix the target. To gain time, raise the output's backlog and reload.

      - alert: TidemillOutOfSync
        expr: tidemill_troubles{kind="output_out_of_sync"} > 0
        labels: { severity: warning }
        annotations:
          summary: "A target of {{ $labels.instance }} may not have the job's current rows."
          remedy: "`tidemill why {{ $labels.instance }}` names the target, and the `tidemill sync` that corrects it."

      - alert: TidemillRowsDropped
        expr: increase(tidemill_output_dropped_rows_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has dropped rows for {{ $labels.id }}, whose backlog was full."
          remedy: Fix the target, or raise the output's backlog.

      - alert: TidemillRowsRefused
        expr: increase(tidemill_output_refused_rows_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.id }} has refused rows of {{ $labels.instance }}."
          remedy: "`tidemill errors {{ $labels.instance }}` says why, and where the rows are kept."

      - alert: TidemillConnectorNotice
        expr: tidemill_troubles{kind="connector_notice"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A source or output of {{ $labels.instance }} works, but needs attention."
          remedy: >-
            `tidemill why {{ $labels.instance }}` says what to change, such as roll for an output
            that makes many small files.

      - alert: TidemillTrouble
        expr: tidemill_troubles{kind=~"values_doubted|metrics_left_out|log_lost"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports a problem of the kind {{ $labels.kind }}."
          remedy: "`tidemill errors {{ $labels.instance }}` shows the cause. Fix it, and restart the job."

  - name: tidemill-machine
    rules:
      - alert: TidemillDiskNearlyFull
        expr: tidemill_disk_free_bytes < 2^30 and tidemill_disk_free_bytes < 0.1 * tidemill_disk_size_bytes
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full. When it is full, the job waits."
          remedy: >-
            Remove old results, backups or dead letters, or lower keep_max. Delete nothing else in
            the data directory.

      - alert: TidemillDiskFills
        expr: >-
          predict_linear(tidemill_disk_free_bytes[3h], 24 * 3600) < 0
          and tidemill_disk_free_bytes < 0.3 * tidemill_disk_size_bytes
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "At this pace, the disk of {{ $labels.instance }} will be full within a day."
          remedy: >-
            `tidemill stats {{ $labels.instance }}` shows the size of each state and backlog. A state
            that only grows needs a ttl or a timeout.

      # The job looks back six days, also across restarts, and sees the disks of its outputs.
      - alert: TidemillDiskFullSoon
        expr: tidemill_disk_full_in_seconds < 14 * 24 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: >-
            At this pace, the disk of {{ $labels.path }} of {{ $labels.instance }} is full in
            {{ $value | humanizeDuration }}.
          remedy: >-
            Free space, or bound what grows: `tidemill why {{ $labels.instance }}` names each state
            that only grows, and to_files can expire its files.

      - alert: TidemillInodesGoneSoon
        expr: tidemill_disk_inodes_full_in_seconds < 14 * 24 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: >-
            At this pace, the disk of {{ $labels.path }} of {{ $labels.instance }} has no inodes left in
            {{ $value | humanizeDuration }}.
          remedy: Delete old files. Give to_files the option roll, so that it writes fewer.

      - alert: TidemillStateGrows
        expr: tidemill_state_only_grows == 1
        labels: { severity: warning }
        annotations:
          summary: "The state of {{ $labels.id }} of {{ $labels.instance }} only grows."
          remedy: >-
            {{ with $labels.option }}The option {{ . }} bounds it.{{ end }}
            `tidemill why {{ $labels.instance }}` shows how fast it grows, and what to change.

      - alert: TidemillPastShortened
        expr: increase(tidemill_past_cuts_total[1h]) > 0 or increase(tidemill_past_drops_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps less of its past than configured, which limits how far back it can be repaired."
          remedy: Free disk space, raise keep_max, or lower keep.

  - name: tidemill-tls
    rules:
      # The job decides when to warn, because some certificates last only for days.
      - alert: TidemillCertificateNotRenewed
        expr: tidemill_troubles{kind="certificate"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires soon, or its new files are unusable."
          remedy: >-
            `tidemill why {{ $labels.instance }}` names it. Renew the files. If they are loaded with
            LoadCredential=, restart the job too.

      - alert: TidemillCertificateExpires
        expr: >-
          tidemill_tls_certificate_expiry_timestamp_seconds - time() < 24 * 3600
          and on (job, instance) tidemill_troubles{kind="certificate"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.listener }} of {{ $labels.instance }} expires within a day."
          remedy: Renew it now. Clients refuse an expired one, and the job does not start with it.

      - alert: TidemillHandshakesFail
        expr: rate(tidemill_tls_failed_handshakes_total[15m]) > rate(tidemill_tls_handshakes_total[15m])
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "Most clients of {{ $labels.listener }} of {{ $labels.instance }} fail to connect."
          remedy: The job's log names each client's address and the reason.
