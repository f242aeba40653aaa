using System.Reflection;
using System.Text.RegularExpressions;
using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>A line that was meant for a setting takes effect, or the node does not start.</summary>
public sealed class MeantSettingsTests : IDisposable
{
    private const string Node = "node.id=1\nlisteners=CLIENT://:1\ninter.broker.listener.name=CLIENT\n"
        + "listener.security.protocol.map=CLIENT:SASL_SSL,OTHER:SSL\n";

    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("Authorizer.Class.Name=a", "write authorizer.class.name")]
    [InlineData("LOG_DIRS=/data", "write log.dirs")]
    [InlineData("\u200bsuper.users=User:a", "<U+200B>super.users")]
    [InlineData("listener.name.CLIENT.ssl.client.auth=required", "write listener.name.client.ssl.client.auth")]
    [InlineData("listener.name.client.PLAIN.sasl.jaas.config=a", "write listener.name.client.plain.sasl.jaas.config")]
    [InlineData("listener.name.sasl_ssl.ssl.client.auth=required", "no listener SASL_SSL")]
    [InlineData("listener.name.clients.max.connections=5", "no listener CLIENTS")]
    [InlineData("retention.ms=-1", "retention.ms is a setting of a topic: write log.retention.ms")]
    [InlineData("retention.ms=-1\nlog.retention.ms=5", "write log.retention.ms")]
    [InlineData("retension.bytes=5", "write log.retention.bytes")]
    [InlineData("retention.hours=-1", "write log.retention.hours")]
    [InlineData("log.segment.ms=5", "write log.roll.ms")]
    [InlineData("remote.storage.enable=true", "set it on each topic")]
    [InlineData("share.auto.offset.reset=latest", "set it on each group")]
    [InlineData("authorizer.clas.name=a", "resembles authorizer.class.name")]
    [InlineData("LOG_RETENTOIN_MS=-1", "resembles log.retention.ms")]
    [InlineData("log.retention.hs=5", "log.retention.ms or log.retention.minutes or log.retention.hours and convert the value")]
    [InlineData("log.retention.mins=20160", "log.retention.minutes or log.retention.hours and convert the value")]
    [InlineData("retention.mins=20160", "log.retention.minutes or log.retention.hours and convert the value")]
    [InlineData("log.retention.days=365\nlog.retention.hours=365", "log.retention.hours and convert the value")]
    [InlineData("offsets.retention.ms=5", "Write offsets.retention.minutes and convert the value")]
    [InlineData("authorizer.class=a", "write authorizer.class.name")]
    [InlineData("kafka.log.retention.hours=-1", "write log.retention.hours")]
    [InlineData("KAFKA_LOG_RETENTION_HOURS=-1", "write log.retention.hours")]
    [InlineData("KAFKA_CFG_LOG_RETENTION_HOURS=-1", "write log.retention.hours")]
    [InlineData("listener.name.client.ssl.client.aut=required", "resembles listener.name.client.ssl.client.auth")]
    [InlineData("listeners.name.client.ssl.client.auth=required", "resembles listener.name.client.ssl.client.auth")]
    [InlineData("listener.name.client.plian.sasl.jaas.config=a", "resembles listener.name.client.plain.sasl.jaas.config")]
    [InlineData("min.insync.replica=1", "resembles min.insync.replicas")]
    [InlineData("segment.ms=604800000", "write log.roll.ms")]
    [InlineData("auto.create.topic.enable=true\nauto.create.topics.enable=false", "resembles auto.create.topics.enable")]
    [InlineData("auto.create.topic.enable=yes", "resembles auto.create.topics.enable")]
    [InlineData("create.topic.policy.class=org.example.Policy", "write create.topic.policy.class.name")]
    [InlineData("ssl.client.auth=required\nlistener.name.typo.ssl.client.auth=required", "no listener TYPO")]
    [InlineData("max.connections=5\nlistener.name.CLIENT.max.connections=5", "write listener.name.client.max.connections")]
    [InlineData("listener.name.typo.ssl.endpoint.identification.algorithm=", "no listener TYPO")]
    [InlineData("ssl.key.password=${env:KEY}", "config.providers")]
    [InlineData(@"ssl.principal.mapping.rules=RULE:^CN=\s*(.*)$/$1/", "line 5 (ssl.principal.mapping.rules) has a backslash")]
    [InlineData("broker.rack=\"a\"", "line 5 (broker.rack) has quotes")]
    [InlineData("super.users=User:a # the admin", "has a comment")]
    [InlineData("authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:CN=a, O=Shop", "Write User:CN=a,O=Shop.")]
    [InlineData("log.dirs=~/data", "home directory")]
    [InlineData("log.dirs=/data/a,\"/data/b\"", "quotes")]
    [InlineData("log.dirs=/data/$USER", "variables")]
    [InlineData("metadata.log.dir=%TEMP%/data", "metadata.log.dir names %TEMP%/data")]
    public void A_line_that_would_be_misread_is_refused(string line, string words) =>
        Assert.Contains(words, Assert.Throws<ConfigurationException>(() => Load(line)).Message);

    [Theory]
    [InlineData(@"plugin.pattern=""\d+ ${name}""")]
    [InlineData(";log.dirs=/old\n//num.partitions=3")]
    [InlineData("num.partitions=3\nNUM_PARTITIONS=3")]
    [InlineData("authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:CN=a, O=Shop;User:CN=a,O=Shop")]
    [InlineData("listener.name.old.scram-sha-512.sasl.jaas.config=a")]
    [InlineData("listener.name.other.ssl.client.auth=required")]
    [InlineData("listener.name.third.ssl.client.auth=none\nlistener.name.client.ssl.client.auth=required")]
    [InlineData("ssl.principal.mapping.rules=RULE:^CN=(?<user>.*)$/${user}/")]
    [InlineData("retention.ms=-1\nlog.retention.ms=-1")]
    [InlineData("kafka.rest.enable=false\nkafka.logs.dir=/a\nmy.plugin.class=a\nlog.cleanup.interval.mins=1")]
    [InlineData("port=9092\nhost.name=a\nadvertised.port=1\nzookeeper.sync.time.ms=2\nreplica.lag.max.messages=3\nquota.producer.default=4")]
    [InlineData("confluent.license.topic.replication.factor=1\nbroker.users=User:a\nfollower.replication.throttled.replicas=none")]
    [InlineData("strimzi.authorization.client.id=a\nclient.quota.callback.static.produce=1\nkafka.csv.metrics.dir=/a\nnode.ip=10.0.0.1")]
    public void A_file_that_means_what_it_says_is_accepted(string lines) => Assert.Empty(Load(lines).Errors);

    [Theory]
    [InlineData("listener.name.internal.ssl.endpoint.identification.algorithm=\nssl.endpoint.identification.algorithm=")]
    [InlineData("listener.name.CLIENT.ssl.keystore.type=PEM\nssl.keystore.type=PEM")]
    [InlineData("listener.name.typo.ssl.client.auth=none")]
    [InlineData("listener.name.OTHER.ssl.client.auth=required")]
    [InlineData("auto.create.topic.enable=TRUE")]
    [InlineData("num.partition=1")]
    [InlineData("num.network.thread=17")]
    [InlineData("retention.ms=86400000\nlog.retention.hours=24")]
    [InlineData("retention.hours=24\nlog.retention.ms=5")]
    [InlineData("log.retention.days=7")]
    [InlineData("log.retention.mins=60\nlog.retention.hours=1")]
    [InlineData("remote.storage.enable=false")]
    public void A_misspelt_key_whose_right_spelling_would_change_nothing_is_a_warning(string lines) =>
        Assert.Contains(lines.Split('=')[0], Assert.Single(Load(lines).HarmlessMisspellings));

    [Theory]
    [InlineData("listener.name.client.ssl.keystore.type=PEM")]
    [InlineData("listener.name.client.max.connections=5")]
    [InlineData("listener.name.client.plain.sasl.jaas.config=PlainLoginModule required;")]
    public void A_listeners_key_in_its_right_spelling_is_no_warning(string line) => Assert.Empty(Load(line).HarmlessMisspellings);

    /// <summary>A key that the code asks for by name in this way changes something even with its declared default.</summary>
    [Fact]
    public void Every_key_whose_presence_counts_is_known_to_count()
    {
        string[] sources = Directory.GetFiles(Path.Combine(Repository.Root, "src", "Barnabas.Broker"), "*.cs", SearchOption.AllDirectories);
        HashSet<string> asked =
        [
            .. from path in sources
               from call in Regex.Matches(File.ReadAllText(path), @"\b(IsSet|GetIfSet|BufferBytes|File\.ContainsKey)\((\w+Configs\.)?(?<field>[A-Z]\w+)")
               select call.Groups["field"].Value,
        ];
        string[] keys =
        [
            .. from type in typeof(ConfigKey).Assembly.GetTypes()
               where type.Namespace == "Barnabas.Broker.Configuration.Definitions"
               from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
               where asked.Contains(field.Name) && field.FieldType.IsAssignableTo(typeof(ConfigKey))
               select ((ConfigKey)field.GetValue(null)!).Name,
        ];

        // These have no default, or are judged together with their synonyms.
        string[] others = ["node.id", "log.dir", "log.dirs", "log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.roll.ms", "log.roll.hours"];
        Assert.Contains("default.replication.factor", keys);
        Assert.Empty(keys.Where(static key => ConfigTable.Broker.TryFind(key, out _)).Except(SettingEffect.OfChoice).Except(others));
    }

    [Fact]
    public void No_key_can_lose_its_last_letter_unnoticed()
    {
        BrokerConfiguration node = Load("");
        string[] unnoticed =
        [
            .. from definition in ConfigTable.Broker.Definitions.Concat(ConfigTable.Topic.Definitions)
               let key = definition.Name[..^1]
               where !ConfigTable.Broker.TryFind(key, out _)
               where MisspeltKeys.ErrorOf(key, "7", new Dictionary<string, string>(), node) is null
               select key,
        ];

        Assert.Empty(unnoticed);
    }

    [Theory]
    [InlineData(@"kafka\data", "kafkadata")]
    [InlineData("${env-DATA}", "${env-DATA}")]
    public void A_directory_that_exists_under_its_misread_name_opens(string typed, string name)
    {
        string root = _folder.Path.Replace('\\', '/');
        Assert.Throws<ConfigurationException>(() => Load($"log.dirs={root}/{typed}"));

        Directory.CreateDirectory($"{root}/{name}");
        Assert.Equal([$"{root}/{name}"], Load($"log.dirs={root}/{typed}").LogDirs);
    }

    [Fact]
    public void A_dynamic_reference_without_a_provider_cannot_be_set_but_stops_nothing()
    {
        Dictionary<string, string> none = [], stored = new() { ["listener.name.client.ssl.key.password"] = "${env:KEY}" };
        BrokerConfiguration node = Load("").WithDynamic(none, stored);

        Assert.Empty(node.Errors);
        Assert.Equal("${env:KEY}", node.OfListener("CLIENT").Text("ssl.key.password"));
        Assert.Contains("config.providers", Assert.Single(node.Objections));
    }

    private BrokerConfiguration Load(string lines)
    {
        string file = Path.Combine(_folder.Path, "server.properties");
        File.WriteAllText(file, Node + lines);
        return BrokerConfiguration.Load(file);
    }
}
