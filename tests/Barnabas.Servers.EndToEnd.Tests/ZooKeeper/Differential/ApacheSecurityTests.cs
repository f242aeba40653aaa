using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Tests.Security;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

/// <summary>TLS and SASL between Apache's programs and ours.</summary>
public sealed class ApacheSecurityTests : ProcessLab
{
    [Fact]
    public async Task The_shell_of_Apache_logs_in_to_our_server()
    {
        var secure = new SecureSetup(this);
        await StartAsync(secure.ConfigureServer(), secure.Jaas());

        await secure.AssertOnlyTrustedClientsGetInAsync((arguments, input, jaas) => ApacheShellAsync(arguments, input, jaas));
    }

    [Fact]
    public async Task Our_shell_logs_in_to_the_server_of_Apache()
    {
        Storm.Require();
        var secure = new SecureSetup(this);
        ServerFiles files = secure.ConfigureServer();
        SpawnApache(files, secure.Jaas());
        await files.ServesAsync();

        await secure.AssertOnlyTrustedClientsGetInAsync(ShellAsync);
    }
}
