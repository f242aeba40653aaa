using Barnabas.Broker.Groups;
using Barnabas.Broker.History;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Status;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>What the partitions of other brokers cost broker 1, which has a replica only in the last topic.</summary>
public sealed class LargeClusterTests
{
    private const int Topics = 600;
    private const int PartitionsPerTopic = 20;
    private const int Partitions = Topics * PartitionsPerTopic;

    private readonly FakeTimeProvider _time = new();
    private readonly MetadataChange _first;
    private MetadataImage _image = MetadataImage.Empty;

    public LargeClusterTests() => _first = Change(
    [
        .. Enumerable.Range(1, 14).Select(static id => Broker(id, isFenced: id > 4)),
        .. Enumerable.Range(0, Topics).Select(static number => new TopicRecord { Name = $"t{number}", TopicId = IdOf(number) }),
        .. EachPartition(static (topic, index) => new PartitionRecord
        {
            TopicId = IdOf(topic),
            PartitionId = index,
            Replicas = [2, 3, topic == Topics - 1 ? 1 : 4],
            Isr = [2, 3, topic == Topics - 1 ? 1 : 4],
            Leader = 2,
        }),
    ]);

    [Fact]
    public void Absent_brokers_do_not_make_a_change_visit_the_partitions_of_others()
    {
        using var directory = new TemporaryDirectory();
        var storage = new StorageContext(TimeProvider.System, new Random(1));
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = [directory.Path], Context = storage });
        var publisher = new AbsencePublisher(1, logs, new PartitionTable(), new RecentDeletions(() => _first.Image, _time));
        publisher.OnMetadataChange(_first);
        MetadataChange change = Change([Broker(15)]);

        Assert.InRange(BytesOf(() => publisher.OnMetadataChange(change)), 0, Partitions);
    }

    [Fact]
    public void A_new_broker_in_a_rack_rebuilds_no_topic_of_the_coordinators()
    {
        var (catalog, _) = MetadataTopicCatalog.Empty.Apply(_first)!.Value;
        MetadataChange change = Change([Broker(15)]);

        Assert.InRange(BytesOf(() => Assert.Null(catalog.Apply(change))), 0, Partitions);
    }

    [Fact]
    public void The_history_has_all_changes_of_own_replicas_and_a_bounded_number_of_others()
    {
        var history = new NodeHistory(1, _time);
        var recorder = new DecisionRecorder(1, history, _time);

        recorder.OnChange(ShrinkAll());
        Assert.Equal(PartitionsPerTopic, EventsOf(Topics - 1));
        Assert.Equal(DecisionRecorder.MaxForeignChanges, Enumerable.Range(0, Topics - 1).Sum(EventsOf));

        int before = EventsOf(0);
        _time.Advance(TimeSpan.FromMilliseconds(DecisionRecorder.WindowMs));
        recorder.OnChange(Change([new PartitionChangeRecord { TopicId = IdOf(0), PartitionId = 0, Isr = [2, 3] }]));
        Assert.Equal(before + 1, EventsOf(0));

        int EventsOf(int topic) => history.Find(new HistoryQuery(HistoryKind.Topic, $"t{topic}"))
            .Count(static happened => happened.Text.StartsWith("the ISR", StringComparison.Ordinal));
    }

    [Fact]
    public void The_onset_of_a_partition_takes_a_few_bytes_and_ends_with_its_problem()
    {
        var onsets = new Onsets(_time);
        MetadataChange change = ShrinkAll();

        Assert.InRange(BytesOf(() => onsets.OnChange(change)), 0, 40 * Partitions);

        onsets.OnChange(Change([new PartitionChangeRecord { TopicId = IdOf(0), PartitionId = 3, Isr = [2, 3, 4] }]));
        Assert.Null(onsets.Of(IdOf(0), 3));
        Assert.Equal(_time.GetUtcNow().ToUnixTimeMilliseconds(), onsets.Of(IdOf(0), 4));
    }

    [Fact]
    public async Task Requests_for_all_topics_leave_their_thread_and_share_one_description()
    {
        var controller = new InMemoryController();
        var handler = new MetadataHandler(InMemoryController.Identity, () => _image, () => controller.Configuration, null!)
        {
            Threads = Threads.System,
        };
        Assert.True(new DescribedTopics().IsCostly(_image, InMemoryController.Listener, 12));

        var responses = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => handler.AskAsync(12, new MetadataRequest { Topics = null })));

        Assert.All(responses, static response => Assert.Equal(Partitions, response.Topics.Sum(static topic => topic.Partitions.Count)));
    }

    private static long BytesOf(Action work)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static Guid IdOf(int topic) => new(topic + 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);

    private static RegisterBrokerRecord Broker(int id, bool isFenced = false) =>
        new() { BrokerId = id, BrokerEpoch = 1, Rack = $"rack-{id % 3}", Fenced = isFenced };

    private static IEnumerable<IMetadataRecord> EachPartition(Func<int, int, IMetadataRecord> recordOf) =>
        from topic in Enumerable.Range(0, Topics)
        from index in Enumerable.Range(0, PartitionsPerTopic)
        select recordOf(topic, index);

    private MetadataChange ShrinkAll() =>
        Change(EachPartition(static (topic, index) => new PartitionChangeRecord { TopicId = IdOf(topic), PartitionId = index, Isr = [2] }));

    private MetadataChange Change(IEnumerable<IMetadataRecord> records)
    {
        var delta = new MetadataDelta(_image);
        foreach (var record in records)
        {
            delta.Replay(record);
        }

        _image = delta.Apply(new MetadataProvenance(_image.Provenance.LastOffset + 1, 1, 0));
        return new MetadataChange(delta, _image);
    }
}
