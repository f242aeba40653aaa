using System.Net;
using System.Net.Sockets;
using Barnabas.Testing.Fakes;

namespace Barnabas.Testing.Tests.Clusters;

/// <summary>The port of a stopped broker, while other tests ask the system for free ports.</summary>
[Slow]
public sealed class HeldPortsTests
{
    /// <summary>Linux chooses among about 7,000 ports, so a free one would come up several times.</summary>
    private const int Draws = 40_000;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Stopped_broker_keeps_its_port(int brokers)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = brokers, InMemoryDisk = true });
        await kafka.Node(1).KillAsync();

        await AssertHeldAsync(IPEndPoint.Parse(kafka.Node(1).Address));

        await kafka.Node(1).StartAgainAsync();
    }

    [Fact]
    public async Task Stopped_fake_broker_keeps_its_port()
    {
        await using var cluster = new FakeCluster(TimeProvider.System, overTcp: true);
        FakeBroker broker = cluster.Brokers[0];
        await broker.StopAsync();

        await AssertHeldAsync(new IPEndPoint(IPAddress.Loopback, broker.Port));

        broker.Start();
    }

    private static async Task AssertHeldAsync(IPEndPoint address)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Ports are held only on Linux.");
        for (int draw = 0; draw < Draws; draw++)
        {
            using Socket other = NewSocket();
            other.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            Assert.NotEqual(address, other.LocalEndPoint);
        }

        using Socket client = NewSocket();
        var refusal = await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(address));
        Assert.Equal(SocketError.ConnectionRefused, refusal.SocketErrorCode);
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
}
