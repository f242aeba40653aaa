using Barnabas.Testing;
using Barnabas.Testing.Time;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class RetryClockTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_delayed_record_runs_once_whether_the_clock_stands_still_or_jumps(bool jumps)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        TimeProvider time = jumps ? kafka.Time : new ManualTime();
        TimeSpan delay = jumps ? TimeSpan.FromMinutes(10) : TimeSpan.FromMilliseconds(200);
        int calls = 0;
        await using var service = await new Instance(kafka, "billing").StartAsync<string>(
            Instance.Reading("orders") with { DeadLetters = true, RetryTopicDelays = [delay] },
            builder => builder.Handle((_, _, _) => Interlocked.Increment(ref calls) == 1 ? throw new IOException("down") : Task.CompletedTask),
            services => services.AddSingleton(time));
        await kafka.CommittedIsAsync("billing", "orders", 1);

        kafka.Time.Advance(jumps ? delay : TimeSpan.Zero);

        await kafka.CommittedIsAsync("billing", "orders.billing.retry-1", 1);
        Assert.Equal(2, calls);
    }
}
