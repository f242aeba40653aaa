using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Hosting.Tests.Telemetry;
using Barnabas.Protocol.Apis;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Health;

public sealed class StallTests
{
    [Fact]
    public async Task A_call_that_waits_without_failing_is_named_in_the_health_check_and_the_log()
    {
        const string Cause = "s to write to orders.billing.dead-letter";
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        kafka.Replies.Next(ApiKey.Produce, FakeReply.When(reported.Task));
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true, StallTime = TimeSpan.FromSeconds(10) }, static (_, _) => throw new IOException("down"));

        await service.HealthIsAsync(HealthStatus.Degraded, Cause);
        await Poll.UntilAsync("the stall is logged", Cluster.Bound, () => service.Log.Any(static line => line.Contains(Cause)));
        reported.SetResult();
        await kafka.CommittedIsAsync("billing", "orders", 1);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_that_exceeds_the_chosen_threshold_is_named_and_its_record_ages(bool inBatches)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        TaskCompletionSource hanging = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(kafka, "hanging") { Consumer = options => options with { Time = kafka.Time } };
        var options = Instance.Reading("orders") with { SlowHandlerThreshold = TimeSpan.FromSeconds(15) };
        await (inBatches ? service.StartBatchesAsync(options, HangAsync) : service.StartAsync(options, HangAsync));
        await hanging.Task.WaitAsync(Cluster.Bound);

        kafka.Time.Advance(TimeSpan.FromSeconds(20));
        await service.HealthIsAsync(HealthStatus.Degraded, "s for the handler of orders-0@0");
        Assert.InRange(Counts.AgeOf("hanging"), 20, 200);
        reported.SetResult();
        await kafka.CommittedIsAsync("hanging", "orders", 1);
        await service.HealthIsAsync(HealthStatus.Healthy);
        Assert.Equal(0, Counts.AgeOf("hanging"));

        Task HangAsync(object records, CancellationToken cancellation)
        {
            hanging.TrySetResult();
            return reported.Task.WaitAsync(cancellation);
        }
    }
}
