using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>A leader that is frozen answers nothing, but its connections stay open.</summary>
[Collection<OnManualClock>]
public sealed class FrozenLeaderTests
{
    /// <summary>
    /// Longer than a backoff of at most 120 ms, and shorter than what that leaves of the 250 ms after which the producer asks again. Otherwise the clock would
    /// race from one question to the next.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(125);

    [Fact]
    public async Task Records_go_to_the_next_leader_long_before_the_request_times_out()
    {
        ManualTime time = new() { RunsAlone = true };
        await using FakeCluster fake = new(time, brokers: 3);
        fake.AddTopic("orders").Partitions[0].MoveTo(2);
        await using KafkaProducer<string, string> producer = new(new() { BootstrapServers = fake.BootstrapServers, Dialer = fake.Dialer, Time = time });
        await time.RunAsync(producer.SendAsync(new("orders", "alice", "a book")));

        fake.Broker(2).On(ApiKey.Produce, FakeReply.Never);
        Task asked = fake.Broker(2).AskedAsync(ApiKey.Produce, 2);
        Task sending = producer.SendAsync(new("orders", "bob", "a lamp"));
        await time.RunAsync(asked, Pause);
        fake.Partition("orders", 0).MoveTo(3);

        // A little more than two seconds of silence raise the doubt. All that follows needs no more than pauses between requests.
        await time.PassAsync(TimeSpan.FromSeconds(1.9), TimeSpan.FromSeconds(2.2));
        await time.RunAsync(sending, Pause);

        Assert.Equal(1, fake.Broker(3).Count(ApiKey.Produce));
    }
}
