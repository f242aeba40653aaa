using Barnabas.Client.Hosting.Tests.Consuming;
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
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));

        await service.HealthIsAsync(HealthStatus.Degraded, Cause);
        await Poll.UntilAsync("the stall is logged", Cluster.Bound, () => service.Log.Any(static line => line.Contains(Cause)));
        reported.SetResult();
        await kafka.CommittedIsAsync("billing", "orders", 1);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }
}
