using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>
/// kill -9 again and again under an idempotent producer with acks=all: 3 times, or 20 with <c>./test.sh --storm</c>.
/// The broker has the runtime settings that we ship.
/// </summary>
public sealed class KillStormTests
{
    private const int Partitions = 4;
    private const int Seed = 20_240_607;

    private static int Kills => Storm.IsOn ? 20 : 3;

    [Theory]
    [InlineData("log.segment.bytes", "1073741824")]
    [InlineData("log.segment.bytes", "1048576")]
    public async Task Nothing_acknowledged_is_lost_duplicated_or_reordered(string key, string value)
    {
        await using var broker = new BrokerProcess(BrokerTarget.Kind, null, (key, value), ("num.partitions", $"{Partitions}"))
        {
            Command = ShippedRuntime.Command(),
        };
        await broker.StartAsync();
        await TopicAdmin.CreateAsync(broker.Port, "storm", Partitions);
        using var producer = StormProducer.Idempotent(broker.Bootstrap, "storm", Partitions);
        var random = new Random(Seed);

        for (int kill = 0; kill < Kills; kill++)
        {
            await producer.AwaitMoreAsync(random.Next(500, 20_000));
            await broker.KillAsync();
            await broker.StartAsync();
        }

        await producer.AwaitMoreAsync(1000);
        await producer.FinishAsync();

        await StormRecords.VerifyAsync(broker.Bootstrap, "storm", Partitions, producer.Delivered);
        if (broker.Kind == BrokerKind.Barnabas)
        {
            ShippedRuntime.AssertInEffect(broker);
        }
    }
}
