using System.Globalization;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

static class HourlyTotals
{
    public static async Task RunAsync(string servers, CancellationToken stop)
    {
        var topology = new StreamBuilder();
        topology.Stream<string, string>("payments")
            .GroupByKey()
            .WindowedBy(TumblingWindowOptions.Of(size: TimeSpan.FromHours(1), grace: TimeSpan.FromHours(2)))
            .Aggregate(
                () => 0L,
                (merchant, payment, cents) => cents + (long)JsonNode.Parse(payment)!["Cents"]!,
                InMemoryWindows.As<string, long>("hours").WithValueSerdes<Int64SerDes>())
            .ToStream()
            .Map((hour, cents, _) => KeyValuePair.Create($"{hour.Key} {hour.Window.StartTime:u}", cents.ToString(CultureInfo.InvariantCulture)))
            .To<StringSerDes, StringSerDes>("hourly-totals");

        using var stream = new KafkaStream(topology.Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "hourly-totals",
            BootstrapServers = servers,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            InnerExceptionHandler = failure =>
                failure.InnerException is KafkaTxnRequiresAbortException ? ExceptionHandlerResponse.CONTINUE : ExceptionHandlerResponse.FAIL,
        });
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        stream.StateChanged += (_, state) =>
        {
            if (state == KafkaStream.State.ERROR)
            {
                failed.TrySetException(new InvalidOperationException("The stream has failed. Its log has the cause."));
            }
        };
        await stream.StartAsync();
        await failed.Task.WaitAsync(stop);
    }
}
