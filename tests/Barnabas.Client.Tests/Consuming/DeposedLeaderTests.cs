using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Consuming;

[Collection<OnManualClock>]
public sealed class DeposedLeaderTests
{
    [Fact]
    public async Task Consumer_leaves_a_leader_that_answers_without_error_but_that_the_others_have_fenced()
    {
        ManualTime time = new() { RunsAlone = true };
        await using FakeCluster fake = new(time, brokers: 2);
        fake.AddTopic("orders").Partitions[0].MoveTo(2);
        await using (KafkaProducer<string, string> producer = new(new() { BootstrapServers = fake.BootstrapServers, Dialer = fake.Dialer, Time = time }))
        {
            await time.RunAsync(producer.SendAsync(new("orders", "alice", "a book")));
        }

        fake.Broker(2).On(ApiKey.Fetch, FakeReply.After(TimeSpan.FromMilliseconds(500), FakeReply.Answer(new FetchResponse())));
        await using KafkaConsumer<string, string> consumer = new(new()
        {
            BootstrapServers = fake.BootstrapServers,
            Dialer = fake.Dialer,
            Time = time,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        });
        consumer.Assign([new("orders", 0)]);
        // Shorter than metadata.max.age.ms.
        var polled = consumer.PollAsync(TimeSpan.FromMinutes(4)).AsTask();
        await time.RunAsync(fake.Broker(2).AskedAsync(ApiKey.Fetch));

        fake.Broker(2).On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(static stale => stale.Topics.ForEach(static topic => topic.Partitions[0].LeaderEpoch = 0)));
        fake.Broker(1).On(ApiKey.DescribeCluster, FakeReply.Change<DescribeClusterResponse>(static current => current.Brokers.RemoveAll(static broker => broker.BrokerId == 2)));
        fake.Partition("orders", 0).MoveTo(1);

        Assert.Equal("a book", Assert.Single(await time.RunAsync(polled)).Value);
    }
}
