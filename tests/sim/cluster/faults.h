/*
 * What happens to a cluster. Each fault is a fiber of the test that strikes, waits, and mends what
 * it has done, so faults overlap. A kill, a freeze or a cut mostly waits for a step of the
 * protocol.
 */
#pragma once

#include "fake_kafka.h"
#include "script.h"

/** Before any topic is made. */
void faults_open(void);
/** Cause some faults. When this returns, all of them have ended, and an instance is up. */
void faults_run(struct instance *instances, uint32_t count);

/** For the brokers and the disks. */
void faults_on_step(uint32_t process, enum fake_request_kind kind, enum fake_step step);
void faults_on_write(struct process *p);
/** When an instance last worked on the commit of a transaction. */
int64_t faults_last_commit_us(void);
