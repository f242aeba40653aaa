using Barnabas.Client.Records;
using Barnabas.Testing;

/// <summary>Runs <see cref="HourlyTotals"/> through an aborted transaction, and gives every total that it has committed.</summary>
static class HourlyTotalsRun
{
    public static async Task<string> WithAbortAsync()
    {
        TimeSpan bound = TimeSpan.FromSeconds(60);
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("payments");
        await kafka.CreateTopicAsync("hourly-totals", 1, ("cleanup.policy", "compact"));
        await using var shop = kafka.CreateProducer<string, string>();
        using var stop = new CancellationTokenSource();
        Task running = HourlyTotals.RunAsync(kafka.BootstrapServers, stop.Token);

        await PayAsync("09:10", 250);
        await kafka.ConsumedAsync("hourly-totals", "payments", bound);
        Task aborted = kafka.AbortNextTransactionAsync("hourly-totals", bound);
        await PayAsync("09:40", 400);
        await PayAsync("10:05", 70);
        await PayAsync("09:55", 1);
        await aborted;

        await using var reader = kafka.CreateConsumer<string, string>();
        reader.Assign([new("hourly-totals", 0)]);
        List<string> totals = [];
        while (totals.Count < 4 && await reader.PollAsync(bound) is { Count: > 0 } records)
        {
            totals.AddRange(records.Select(record => $"{record.Key} {record.Value}"));
        }

        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return running.Exception?.Message ?? string.Join(", ", totals);

        Task PayAsync(string time, long cents) => shop.SendAsync(new ProducerRecord<string, string>(
            "payments", null, DateTimeOffset.Parse($"2026-03-01T{time}Z").ToUnixTimeMilliseconds(), "bakery", $$"""{"Cents":{{cents}}}"""));
    }
}
