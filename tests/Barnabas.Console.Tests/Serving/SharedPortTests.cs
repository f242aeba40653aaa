using System.Net;
using Barnabas.Network.Serving;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Tests.Serving;

/// <summary>The HTTP port beside a program on all interfaces, on a system that would allow both.</summary>
public sealed class SharedPortTests
{
    private static readonly SharedPorts Taken = new(static () => [new IPEndPoint(IPAddress.Any, 9080)]);
    private static readonly HttpAddress Address = HttpAddress.Parse("127.0.0.1:9080");

    [Fact]
    public void Default_port_is_refused()
    {
        using var log = new LogLines();

        var failure = Assert.Throws<IOException>(() => HttpPort.Resolve(Address with { IsDefault = true }, Taken, log));

        Assert.Equal("another process listens on 0.0.0.0:9080", failure.Message);
    }

    [Fact]
    public void Chosen_port_gets_a_warning()
    {
        using var log = new LogLines();

        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 9080), HttpPort.Resolve(Address, Taken, log));
        Assert.Contains("barnabas.http.listener shares its port", Assert.Single(log.Texts));
    }
}
