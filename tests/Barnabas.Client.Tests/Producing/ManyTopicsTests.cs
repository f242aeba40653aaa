using System.Runtime.CompilerServices;
using Barnabas.Client.Clusters;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Serialization;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

public sealed class ManyTopicsTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Further_topics_need_no_backoff_and_keep_no_old_metadata_alive()
    {
        var time = new ManualTime();
        await using var cluster = new FakeCluster(time);
        string[] topics = [.. Enumerable.Range(0, 20).Select(static i => $"tenant-{i}")];
        Array.ForEach(topics, topic => cluster.AddTopic(topic));
        await using var producer = new KafkaProducer<string, string>(
            new() { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer, Time = time, LingerMs = 0 });
        List<WeakReference> views = [];

        foreach (string topic in topics)
        {
            await producer.SendAsync(new(topic, "k", "v")).WaitAsync(Bound);
            views.Add(ViewOf(producer));
        }

        GC.Collect();
        // The current view is alive, and a stack may still hold one or two others.
        Assert.InRange(views.Count(static view => view.IsAlive), 1, 4);
    }

    [Fact]
    public void Idle_topic_gives_up_its_share_of_the_buffer_until_its_next_batch()
    {
        long now = 0;
        var options = new ProducerOptions();
        var accumulator = new RecordAccumulator(options, new Random(1), () => now, static () => { });
        WriteTo(accumulator, "busy", partition: 0);
        long alone = accumulator.FairBytes;
        WriteTo(accumulator, "wide", partition: 98);
        Assert.False(accumulator.ShrinkIfIdle("wide"));
        Assert.Equal(alone / 100, accumulator.FairBytes);

        now += options.MetadataMaxIdleMs + 1;
        Assert.True(accumulator.ShrinkIfIdle("wide"));
        Assert.Equal(alone, accumulator.FairBytes);

        WriteTo(accumulator, "wide", partition: 0);
        Assert.Equal(alone / 100, accumulator.FairBytes);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ViewOf(KafkaProducer<string, string> producer) => new(producer.Cluster.View);

    private static void WriteTo(RecordAccumulator accumulator, string name, int partition)
    {
        var record = new RecordScratch();
        record.Encode<string, string>(new(name, "k", "v"), 1, Serializers.Utf8, Serializers.Utf8);
        TopicQueues topic = accumulator.Topic(name);
        int reserved = 0;
        Assert.True(accumulator.TryAppend(record, null, topic, new TopicView(name, Guid.Empty, false, []), partition, ref reserved));
        accumulator.Return(topic.Queue(partition).Take()!);
    }
}
