using System.Net.Sockets;
using System.Text;
using Barnabas.Cli.Server;

namespace Barnabas.Tools.Tests.Server;

public sealed class ServiceManagerTests
{
    [Theory]
    [InlineData("")]
    [InlineData("@")]
    public void Service_manager_is_told_that_the_broker_is_ready(string prefix)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "systemd and abstract socket addresses exist only on Linux.");
        using var directory = new TemporaryDirectory();
        string address = prefix + Path.Combine(directory.Path, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(address.Replace('@', '\0')));
        ServiceManager.TellReady(address);
        byte[] told = new byte[100];
        Assert.Equal("READY=1", Encoding.UTF8.GetString(told, 0, manager.Receive(told)));
    }
}
