using System.Net;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Transports;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Listeners;

public sealed class AddressQuotasTests
{
    private const int Attempts = 100;

    private static readonly byte[] ApiVersions = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF];

    [Fact]
    public async Task Quota_of_an_address_replaces_the_default()
    {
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

    private static async Task<int> ServedAsync(KafkaCluster kafka, IPAddress from) => (await Task.WhenAll(Enumerable.Range(1, Attempts).Select(async port =>
    {
        var (near, far) = InMemoryTransport.CreatePair(new IPEndPoint(from, port), new IPEndPoint(IPAddress.Loopback, 1));
        await near.SendAsync(ApiVersions, more: false);
        kafka.Broker.Serve(far);
        return await near.ReceiveAsync(new byte[1]);
    }))).Sum();
}
