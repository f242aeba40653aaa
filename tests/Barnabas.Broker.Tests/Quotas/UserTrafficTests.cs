using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Quotas;
using Barnabas.Testing;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Quotas;

public sealed class UserTrafficTests
{
    [Fact]
    public void Users_beyond_the_limit_of_series_share_one()
    {
        using var meter = new Meter(nameof(UserTrafficTests));
        var time = new ManualTime();
        var users = new UserTraffic(new Instruments(meter, maxSeries: 3), maxSeries: 3, time);

        users.Add("User:idle", null, 0, 0, 0);
        foreach (string user in new[] { "User:ann", "User:bob", "User:cid", "User:dan", "User:ann" })
        {
            // Two connections that wait together count once.
            users.Add(user, "first", written: 0, read: 0, throttledMs: 5);
            users.Add(user, "second", written: 0, read: 0, throttledMs: 4);
            time.Advance(TimeSpan.FromMilliseconds(5));
        }

        var series = MeterReadings.Observe(instrument => instrument.Meter == meter && instrument.Name == "barnabas.user.throttled.ms");
        Assert.Equal(["User:ann 10", "User:bob 5", "others 10"], series.Select(static one => $"{one.Labels[0]} {one.Value}").Order(StringComparer.Ordinal));
    }

    [Fact]
    [Slow]
    public async Task A_broker_counts_what_a_user_writes_and_reads()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders");
        using var listening = new MeterReadings(IsOfUsers);
        await using var producer = cluster.CreateProducer<string?, string>();
        await using var consumer = cluster.CreateConsumer<string?, string>("billing");

        await producer.SendAsync(new("orders", null, new string('x', 5000)));
        consumer.Subscribe(["orders"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);

        var bytes = MeterReadings.Observe(IsOfUsers).Where(static one => one.Instrument.EndsWith(".bytes", StringComparison.Ordinal)).ToList();
        Assert.Equal(2, bytes.Count);
        Assert.All(bytes, static one => Assert.True(one is { Labels: ["User:ANONYMOUS"], Value: > 5000 and < 5500 }, $"{one}"));

        bool IsOfUsers(Instrument instrument) =>
            cluster.Broker.Monitor.Instruments.Owns(instrument.Meter) && instrument.Name.StartsWith("barnabas.user.", StringComparison.Ordinal);
    }
}
