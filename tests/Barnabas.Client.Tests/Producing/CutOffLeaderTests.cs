using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>A leader that is cut off from the other brokers, but not from the client, still believes that it leads.</summary>
[Collection<OnManualClock>]
public sealed class CutOffLeaderTests
{
    [Fact]
    public async Task Producer_asks_another_broker_who_leads_when_replicas_do_not_acknowledge()
    {
        ManualTime time = new() { RunsAlone = true };
        await using FakeCluster fake = new(time, brokers: 3);
        fake.AddTopic("orders").Partitions[0].MoveTo(2);
        await using KafkaProducer<string, string> producer = new(new() { BootstrapServers = fake.BootstrapServers, Dialer = fake.Dialer, Time = time });
        await time.RunAsync(producer.SendAsync(new("orders", "alice", "a book")));
        int before = fake.Broker(2).Count(ApiKey.Metadata);
        FakeReply unacknowledged = FakeReply.Change<ProduceResponse>(static answer =>
        {
            answer.NodeEndpoints = [];
            answer.Responses[0].PartitionResponses[0] = new() { ErrorCode = ErrorCode.RequestTimedOut };
        });
        Task elsewhere = Task.WhenAny(new[] { fake.Broker(1), fake.Broker(3) }.Select(static broker => broker.AskedAsync(ApiKey.Metadata, broker.Count(ApiKey.Metadata) + 1)));
        fake.Broker(2).Next(ApiKey.Produce, unacknowledged);
        fake.Broker(2).On(ApiKey.Produce, FakeReply.When(elsewhere, unacknowledged));
        fake.Partition("orders", 0).MoveTo(3);

        // Only backoffs pass, so no broker seems silent.
        await time.RunAsync(producer.SendAsync(new("orders", "bob", "a lamp")), TimeSpan.FromMilliseconds(125));

        Assert.Equal(before, fake.Broker(2).Count(ApiKey.Metadata));
        Assert.Equal(1, fake.Broker(3).Count(ApiKey.Produce));
    }
}
