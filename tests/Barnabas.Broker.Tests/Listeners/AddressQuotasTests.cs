using System.Net;
using Barnabas.Broker.Listeners;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Transports;
using Barnabas.Testing;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Listeners;

[Slow]
public sealed class AddressQuotasTests
{
    private const int Attempts = 100;

    private static readonly byte[] ApiVersions = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF];

    [Fact]
    public async Task Quota_of_an_address_replaces_the_default()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address.");
        await using var kafka = await KafkaCluster.StartAsync();
        (await kafka.Admin.AlterClientQuotasAsync(new Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>>
        {
            [new(Ip: QuotaName.Standard)] = new Dictionary<string, double?> { ["connection_creation_rate"] = 1 },
            [new(Ip: "0:0:0:0:0:0:0:1")] = new Dictionary<string, double?> { ["connection_creation_rate"] = Attempts },
        })).EnsureSuccess();

        Assert.Equal(Attempts, await ServedAsync(kafka, IPAddress.IPv6Loopback));
        // The share of one window, and one more for each second that a busy machine takes.
        Assert.InRange(await ServedAsync(kafka, IPAddress.Parse("127.0.0.2")), 10, Attempts / 2);
    }

    [Fact]
    public async Task Host_name_stands_for_its_addresses_and_one_without_any_is_logged()
    {
        LogLines log = new();
        AddressQuotas quotas = new(Threads.System, log);
        // Too long for a host, so no name server is asked.
        string unknown = new('x', 300);

        quotas.Replace([(null, 1), (unknown, 2), ("localhost", 3)]);

        await Wait.UntilAsync(() => Task.FromResult(quotas.RateOf(IPAddress.Loopback) == 3));
        Assert.Contains($"{unknown} has no effect", Assert.Single(log.Texts));
        quotas.Replace([("127.0.0.1", 4), ("localhost", 3)]);
        Assert.Equal(4, quotas.RateOf(IPAddress.Loopback));
        quotas.Replace([]);
        Assert.Null(quotas.RateOf(IPAddress.Loopback));
    }

    private static async Task<int> ServedAsync(KafkaCluster kafka, IPAddress from) => (await Task.WhenAll(Enumerable.Range(1, Attempts).Select(async port =>
    {
        var (near, far) = InMemoryTransport.CreatePair(new IPEndPoint(from, port), new IPEndPoint(IPAddress.Loopback, 1));
        await near.SendAsync(ApiVersions, more: false);
        kafka.Broker.Serve(far);
        return await near.ReceiveAsync(new byte[1]);
    }))).Sum();
}
