// The transactions of Barnabas.ClientLoad for librdkafka: a producer commits one after the other, with records for the partitions in turn.
// transact BOOTSTRAP TOPIC PARTITIONS RECORDS SIZE SECONDS WARM_UP_SECONDS

#include "load.h"

static rd_kafka_t *client;
static rd_kafka_topic_t *topic;
static int partitions, records;
static size_t size;
static char *value;

static void check(rd_kafka_error_t *error)
{
    if (error) {
        fprintf(stderr, "transact: %s\n", rd_kafka_error_string(error));
        exit(1);
    }
}

static long commit_for(double seconds)
{
    long committed = 0;
    for (double end = now() + seconds; now() < end; committed++) {
        check(rd_kafka_begin_transaction(client));
        for (int i = 0; i < records; i++)
            if (rd_kafka_produce(topic, i % partitions, RD_KAFKA_MSG_F_COPY, value, size, NULL, 0, NULL) == -1) {
                fprintf(stderr, "produce: %s\n", rd_kafka_err2str(rd_kafka_last_error()));
                exit(1);
            }
        check(rd_kafka_commit_transaction(client, -1));
    }
    return committed;
}

int main(int count, char **arg)
{
    if (count != 8) {
        fprintf(stderr, "transact BOOTSTRAP TOPIC PARTITIONS RECORDS SIZE SECONDS WARM_UP_SECONDS\n");
        return 2;
    }
    partitions = atoi(arg[3]);
    records = atoi(arg[4]);
    size = strtoul(arg[5], NULL, 10);
    value = text(size);

    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "bootstrap.servers", arg[1]);
    set(conf, "transactional.id", "librdkafka-load");
    // As in our client. Otherwise the request for the second partition waits for TCP to acknowledge the first.
    set(conf, "socket.nagle.disable", "true");
    client = start(RD_KAFKA_PRODUCER, conf);
    topic = rd_kafka_topic_new(client, arg[2], NULL);
    check(rd_kafka_init_transactions(client, 60000));
    long before = commit_for(atof(arg[7]));
    double begin = now();
    long committed = commit_for(atof(arg[6]));
    printf("librdkafka  %10.2f transactions/s %8ld in all\n", committed / (now() - begin), before + committed);
    rd_kafka_topic_destroy(topic);
    rd_kafka_destroy(client);
    return 0;
}
