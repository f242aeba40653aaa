using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The keys that only consumers have. Immutable.</summary>
internal static class ConsumerKeys
{
    private const string Assignors = "org.apache.kafka.clients.consumer.RangeAssignor,org.apache.kafka.clients.consumer.CooperativeStickyAssignor";

    public static ClientKey[] All { get; } =
    [
        .. new[]
        {
            Class("key.deserializer", null, "Deserializes keys.").SetInCode(),
            Class("value.deserializer", null, "Deserializes values.").SetInCode(),
            Text("group.id", null, "The group whose members share the partitions and the committed offsets.").ActedOn(),
            Text("group.instance.id", null, "Makes the consumer a static member, whose partitions are kept for it while it restarts.").Allowing(AllowedValues.NonEmpty).ActedOn(),
            Text("group.protocol", "classic", "Who assigns partitions: a member of the group (classic) or the broker (consumer). auto picks the newest protocol that the cluster and the group support.").Allowing(AllowedValues.OneOfIgnoringCase("auto", "consumer", "classic")).ActedOn(),
            Text("group.remote.assignor", null, "The broker's assignor, for the consumer protocol.").ActedOn(),
            List("partition.assignment.strategy", Assignors, "How members assign partitions, for the classic protocol.").ActedOn(),
            Int("session.timeout.ms", 45_000, "A member that sends no heartbeat for this long is removed from the group, in the classic protocol.").ActedOn(),
            Int("heartbeat.interval.ms", 3000, "How often a member sends a heartbeat, in the classic protocol.").ActedOn(),
            Int("max.poll.interval.ms", 300_000, "A consumer that does not poll for this long leaves the group.").From(1).ActedOn(),
            Int("max.poll.records", 500, "The most records that one poll returns.").From(1).ActedOn(),
            Text("auto.offset.reset", "latest", "Where to start without a valid offset: earliest, latest, by_duration:<ISO 8601>, or none, which is an error. If unset, only a new group starts at the end.").Allowing(AllowedValues.Described("latest, earliest, none, or by_duration:PnDTnHnMn.nS"))
                .Synonym("smallest", "earliest").Synonym("beginning", "earliest").Synonym("largest", "latest").Synonym("end", "latest").Synonym("error", "none").ActedOn(),
            Flag("enable.auto.commit", true, "Whether positions are committed automatically.").ActedOn(),
            Flag("enable.auto.offset.store", true, "If false, only offsets stored with StoreOffset are committed. From librdkafka. Ignored in properties that have enable.auto.commit=false.").ActedOn(),
            Int("auto.commit.interval.ms", 5000, "How often positions are committed automatically.").From(0).ActedOn(),
            Int("fetch.min.bytes", 1, "How many bytes a broker collects before it responds to a fetch.").From(0).ActedOn(),
            Int("fetch.max.bytes", 52_428_800, "The most bytes in one fetch response. Also limits what is fetched ahead from all brokers together, but not to less than 16 MiB.").From(0).ActedOn(),
            Int("fetch.max.wait.ms", 500, "How long a broker waits for fetch.min.bytes.").From(0).ActedOn(),
            Int("max.partition.fetch.bytes", 1_048_576, "The most bytes of one partition in one fetch response.").From(0).ActedOn(),
            Flag("check.crcs", true, "Whether to verify the checksums of batches.").ActedOn(),
            Text("isolation.level", "read_committed", "Whether to return records of open and aborted transactions.").Allowing(AllowedValues.OneOf("read_committed", "read_uncommitted")).ActedOn(),
            Flag("allow.auto.create.topics", false, "Whether reading a topic that does not exist creates it, if the broker allows that.").ActedOn(),
            Flag("exclude.internal.topics", true, "Whether subscriptions by pattern leave out internal topics.").ActedOn(),
            List("interceptor.classes", "", "See records before the application does, and offsets that are committed.").SetInCode(),
            Flag("internal.throw.on.fetch.stable.offset.unsupported", false, "For Kafka's own components."),
            Text("share.acknowledgement.mode", "implicit", "For share consumers.").Allowing(AllowedValues.OneOf("implicit", "explicit")),
            Text("share.acquire.mode", "BATCH_OPTIMIZED", "For share consumers.").Allowing(AllowedValues.OneOfIgnoringCase("batch_optimized", "record_limit")),
        }.Select(static key => key.Of(ClientKind.Consumer)),
    ];
}
