using System.Diagnostics;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>MIT's Kerberos server on loopback, with one realm that has the services kafka/localhost and web/localhost, and the users bob and alice.</summary>
internal sealed class KeyDistributionCenter(string directory) : IDisposable
{
    public const string Realm = "BARNABAS.TEST";

    private Process? _server;

    public static bool IsInstalled => File.Exists("/usr/sbin/krb5kdc") && File.Exists("/usr/sbin/kadmin.local");

    public string Configuration => $"{directory}/krb5.conf";

    /// <summary>Has the keys of both services, as the keytab of a whole machine does.</summary>
    public string BrokerKeytab => $"{directory}/kafka.keytab";

    /// <summary>Alice is its second principal, so a client has to pick her by name.</summary>
    public string UserKeytab => $"{directory}/users.keytab";

    /// <summary>Keeps a process to this realm, and to a ticket cache in which alice has a ticket.</summary>
    public Dictionary<string, string> Environment => new() { ["KRB5_CONFIG"] = Configuration, ["KRB5_KDC_PROFILE"] = Configuration, ["KRB5CCNAME"] = $"FILE:{directory}/tickets" };

    public async Task StartAsync()
    {
        string address = $"127.0.0.1:{Ports.Next()}";
        File.WriteAllText(Configuration, $$"""
            [libdefaults]
            default_realm = {{Realm}}
            dns_lookup_kdc = false
            dns_uri_lookup = false
            dns_canonicalize_hostname = false
            qualify_shortname = ""
            udp_preference_limit = 1
            [realms]
            {{Realm}} = {
                kdc = {{address}}
                kdc_listen = {{address}}
                kdc_tcp_listen = {{address}}
                database_name = {{directory}}/principals
                key_stash_file = {{directory}}/stash
            }

            """);
        (await Tool.RunAsync("/usr/sbin/kdb5_util", ["create", "-s", "-P", "master"], environment: Environment)).Succeeded();
        string commands = $"ank -randkey kafka/localhost\nank -randkey web/localhost\nank -randkey bob\nank -randkey alice\nktadd -k {BrokerKeytab} kafka/localhost web/localhost\nktadd -k {UserKeytab} bob alice\n";
        (await Tool.RunAsync("/usr/sbin/kadmin.local", [], commands, Environment)).Succeeded();
        _server = Process.Start(Tool.Describe("/usr/sbin/krb5kdc", ["-n"], Environment));
        await Poll.UntilAsync("the KDC issues tickets", TimeSpan.FromMinutes(1), async () => (await Tool.RunAsync("kinit", ["-kt", UserKeytab, "alice"], environment: Environment)).ExitCode == 0);
    }

    public void Dispose()
    {
        _server?.Kill();
        _server?.WaitForExit();
        _server?.Dispose();
    }
}
