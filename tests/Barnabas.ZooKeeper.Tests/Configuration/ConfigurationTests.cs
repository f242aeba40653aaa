using Barnabas.Storage.Directories;
using Barnabas.ZooKeeper.Configuration;

namespace Barnabas.ZooKeeper.Tests.Configuration;

public sealed class ConfigurationTests : Lab
{
    [Fact]
    public void Every_key_of_the_shipped_file_has_an_effect()
    {
        var shipped = ZooKeeperConfiguration.Read(Path.Combine(Repository.Root, "config/zookeeper.properties"), _ => null);
        Assert.Equal(("localhost", 2181), (shipped.Options.Serving.Host, shipped.Options.Serving.Port));
        Assert.Empty(shipped.Ignored);
    }

    [Fact]
    public void Data_is_in_the_users_directory_unless_the_temporary_one_has_some()
    {
        using var machine = new TemporaryDirectory();
        var directories = new DefaultDirectories(machine.Combine("home"), machine.Combine("tmp"));
        string old = Directory.CreateDirectory(machine.Combine("tmp", "zookeeper")).FullName;
        Assert.Equal(machine.Combine("home", "barnabas-zookeeper"), Chosen());

        Directory.CreateDirectory(Path.Combine(old, "version-2"));
        Assert.Equal(old, Chosen());

        Directory.CreateDirectory(machine.Combine("home", "barnabas-zookeeper", "barnabas"));
        Assert.Equal(machine.Combine("home", "barnabas-zookeeper"), Chosen());

        string Chosen() => Path.GetFullPath(
            ZooKeeperConfiguration.Read(Path.Combine(Repository.Root, "config/zookeeper.properties"), _ => null, directories).Options.DataDirectory);
    }

    [Theory]
    [InlineData("datadir=/srv/zookeeper")]
    [InlineData("dataLogDir=/srv/zookeeper")]
    public void Other_key_for_the_data_keeps_the_default_directory_from_being_used(string line) => Assert.Contains(
        "dataDir is not set",
        Assert.Throws<FormatException>(() => ZooKeeperConfiguration.Read(Write("clientPort=2181", line), _ => null)).Message);

    [Theory]
    [InlineData("", null, "localhost")]
    [InlineData("", "true", "")]
    [InlineData("clientPortAddress=0.0.0.0", null, "0.0.0.0")]
    [InlineData("server.1=a:2888:3888", null, "")]
    [InlineData("server.1=a:2888:3888;127.0.0.1:2181", "true", "127.0.0.1")]
    public void Server_that_names_no_address_listens_on_localhost(string line, string? inContainer, string host)
    {
        var read = ZooKeeperConfiguration.Read(
            Write("dataDir=data", "clientPort=2181", line), name => name == "BARNABAS_IN_CONTAINER" ? inContainer : null);

        Assert.Equal(host, read.Options.Serving.Host);
    }

    [Fact]
    public void Members_and_the_client_port_can_come_from_the_dynamic_file()
    {
        ServerFiles files = Configure("clientPort=", "tickTiem=5", $"dynamicConfigFile={Write("server.1=a:2888:3888:participant;2181", "server.2=[::1]:2888:3888:observer;0.0.0.0:2182 ")}");
        File.WriteAllText(Path.Combine(files.Directory, "myid"), "\ufeff2 \r\n");

        var read = ZooKeeperConfiguration.Read(files.Configuration, _ => "-Djute.maxbuffer=0x400000");

        Assert.Equal(("::1", 2182, 4 << 20), (read.Options.Ensemble.Self!.Host, read.Options.Serving.Port, read.Options.Serving.MaxRequestBytes));
        Assert.Equal([1], read.Options.Ensemble.Voters);
        Assert.Equal(["preAllocSize", "tickTiem"], read.Ignored);
    }

    [Fact]
    public void A_stray_line_of_a_secret_is_not_named() =>
        Assert.Equal(["preAllocSize", "1 not shown because they may be parts of a secret"], ZooKeeperConfiguration.Read(Configure("q83vEjRWeJA==").Configuration, _ => null).Ignored);

    [Theory]
    [InlineData("dataDir=", "dataDir is not set")]
    [InlineData("dataDir=~/zookeeper", "home directory")]
    [InlineData(@"dataDir=C:\tmp", "backslash")]
    [InlineData("SecureClientPort=2182", "write secureClientPort")]
    [InlineData("clientPort=0", "clientPort is not set")]
    [InlineData("tickTime=2s", "tickTime is '2s'")]
    [InlineData("server.1=a", "write server.N=")]
    [InlineData("server.1=a:1:2\nserver.2=b:1:2", "write one of 1, 2")]
    [InlineData("server.1=a:1:2\nserver.2=a:1:2", "of its own")]
    [InlineData("tickTime=2\\\nssl.keyStore.password=hunter2", "tickTime is '2ssl.keyStore.password=[hidden]'")]
    [InlineData("connection_throttle_tokens=100", "limits new connections")]
    [InlineData("weight.1=2", "simple majorities")]
    [InlineData("secureClientPort=2182", "set ssl.keyStore.location")]
    [InlineData("secureClientPort=2182\nssl.ocsp=true", "revoked")]
    [InlineData("quorum.auth.enableSasl=true", "use sslQuorum")]
    [InlineData("zookeeper.audit.enable=true", "does not support")]
    [InlineData("authProvider.1=com.example.Ldap", "Java class")]
    [InlineData("requireClientAuthScheme=sasl", "there are no users")]
    [InlineData("enforce.auth.enabled=true", "enforce.auth.schemes")]
    public void A_setting_that_cannot_be_honoured_is_refused(string lines, string expected) =>
        Assert.Contains(expected, Assert.Throws<FormatException>(() => ZooKeeperConfiguration.Read(Configure(lines).Configuration, _ => null)).Message);

    [Theory]
    [InlineData("yes", 1)]
    [InlineData("true", 0)]
    public void Only_yes_turns_ACLs_off(string value, int superUsers) =>
        Assert.Equal(superUsers, ZooKeeperConfiguration.Read(Configure($"skipACL={value}").Configuration, _ => null).Options.Serving.Security.SuperUsers.Count);

    [Fact]
    public void Users_come_from_all_entries_of_the_section()
    {
        string options = "-Djava.security.auth.login.config=" + Write("Server { Digest required user_a=old user_b=kept; Digest required user_a=new; };");
        var passwords = ZooKeeperConfiguration.Read(Configure().Configuration, _ => options).Options.Serving.Security.Passwords;
        Assert.Equal(("new", "kept"), (passwords["a"], passwords["b"]));
    }

    [Fact]
    public void Kerberos_is_refused()
    {
        string options = "-Djava.security.auth.login.config=" + Write("Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };");
        Assert.Contains("Kerberos", Assert.Throws<FormatException>(() => ZooKeeperConfiguration.Read(Configure().Configuration, _ => options)).Message);
    }
}
