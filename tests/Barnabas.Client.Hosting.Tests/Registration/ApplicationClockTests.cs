using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Barnabas.Testing.Time;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class ApplicationClockTests(Cluster cluster)
{
    private readonly ManualTime _application = new();

    [Fact]
    public async Task A_send_ends_while_the_clock_stands_still_and_has_its_date()
    {
        await using var services = new ServiceCollection()
            .AddSingleton<TimeProvider>(_application)
            .AddKafkaProducer<string, string>(options => options with { BootstrapServers = cluster.Kafka.BootstrapServers, LingerMs = 20 })
            .BuildServiceProvider();
        var producer = services.GetRequiredService<IKafkaProducer<string, string>>();

        var sent = await producer.SendAsync(new(await cluster.NewTopicAsync(), "key", "value")).WaitAsync(Cluster.Bound);
        Assert.Equal(_application.GetUtcNow().ToUnixTimeMilliseconds(), sent.Timestamp);
    }

    [Theory]
    [InlineData(0, 9, 0)]
    [InlineData(0, 10, 1)]
    [InlineData(10, 0, 1)]
    [InlineData(10, 10, 1)]
    [InlineData(0, 30, 3)]
    public void Timers_follow_the_faster_clock(int applicationMs, int realMs, int expected)
    {
        var real = new ManualTime();
        var period = TimeSpan.FromMilliseconds(10);
        int fired = 0;
        using ITimer timer = new UnstoppableTime(_application, real).CreateTimer(_ => fired++, null, period, period);

        real.AdvanceMs(realMs - Math.Min(realMs, 1));
        _application.AdvanceMs(applicationMs);
        real.AdvanceMs(Math.Min(realMs, 1));
        Assert.Equal(expected, fired);
    }
}
