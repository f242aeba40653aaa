using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Records;

[Collection<OnManualClock>]
public sealed class ProducerRecordTests
{
    [Fact]
    public void Time_is_the_timestamp()
    {
        var time = new DateTimeOffset(2026, 7, 1, 14, 0, 0, TimeSpan.FromHours(2));
        var record = new ProducerRecord<string, string>("t", "k", "v") { Time = time };
        Assert.Equal(time.ToUnixTimeMilliseconds(), record.Timestamp);
        Assert.Equal(time, record.Time);
        Assert.Null((record with { Timestamp = null }).Time);
        Assert.Equal(9999, (record with { Timestamp = long.MaxValue }).Time!.Value.Year);
        Assert.Null(new RecordMetadata(new("t", 0), 1, -1, 0, 0).Time);
    }

    [Fact]
    public async Task Timestamps_and_partitions_that_cannot_be_are_refused_when_sent()
    {
        var time = new ManualTime { RunsAlone = true };
        await using var cluster = new FakeCluster(time);
        cluster.AddTopic("t");
        await using var producer = new KafkaProducer<string, string>(new() { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer, Time = time, LingerMs = 0 });

        Assert.Equal(ErrorCode.InvalidTimestamp, (await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new("t", null, -1, "k", "v")))).Code);
        Assert.Equal(ErrorCode.InvalidTimestamp, Assert.Throws<KafkaException>(() => producer.Send(new("t", null, -5, "k", "v"))).Code);
        Assert.Equal(ErrorCode.InvalidPartitions, (await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new("t", -2, null, "k", "v")))).Code);
        // As librdkafka's users write for any partition.
        Assert.Equal(0, (await time.RunAsync(producer.SendAsync(new("t", -1, 0, "k", "v")))).Partition);
    }

    [Fact]
    public void Options_show_no_object_that_could_hold_a_secret()
    {
        var options = new ProducerOptions { BootstrapServers = "b:9092", LingerMs = 7, ValueSerializer = new RegistrySerializer("secret") };
        Assert.Equal("ProducerOptions { bootstrap.servers = b:9092, linger.ms = 7, value.serializer = RegistrySerializer }", options.ToString());
    }

    private sealed record RegistrySerializer(string ApiKey) : Barnabas.Client.Serialization.ISerializer;
}
