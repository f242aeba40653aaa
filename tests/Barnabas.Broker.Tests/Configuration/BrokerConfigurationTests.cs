using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class BrokerConfigurationTests
{
    [Fact]
    public void A_node_id_alone_is_a_complete_single_node()
    {
        BrokerConfiguration configuration = Parse();

        Assert.Equal(1, configuration.NodeId);
        Assert.True(configuration.IsBroker && configuration.IsController && configuration.IsSingleNode);
        Assert.Equal(new ListenerEndpoint("PLAINTEXT", "localhost", 9092, SecurityProtocol.Plaintext), Assert.Single(configuration.Listeners));
        DefaultDirectories directories = DefaultDirectories.OfThisUser;
        Assert.Equal(directories.UsedInTemporary("kafka-logs") ?? directories.InUser("barnabas"), Assert.Single(configuration.LogDirs));
        Assert.Empty(configuration.UnknownKeys);
        Assert.Empty(configuration.KeysNotActedOn);
    }

    [Theory]
    [InlineData("node.id=7", 7)]
    [InlineData("broker.id=7", 7)]
    [InlineData("node.id=7\nbroker.id=7", 7)]
    public void The_node_id_may_go_by_its_older_name(string text, int id) =>
        Assert.Equal(id, BrokerConfiguration.Parse(PropertiesReader.Parse(text)).NodeId);

    [Theory]
    [InlineData("", 168 * 3_600_000L)]
    [InlineData("log.retention.hours=2", 7_200_000L)]
    [InlineData("log.retention.hours=2\nlog.retention.minutes=3", 180_000L)]
    [InlineData("log.retention.hours=2\nlog.retention.minutes=3\nlog.retention.ms=4", 4L)]
    [InlineData("log.retention.ms=-5", -1L)]
    public void Retention_in_the_finest_unit_wins(string text, long milliseconds)
    {
        Assert.Equal(milliseconds, Parse(text).LogRetentionTimeMs);
        Assert.Equal(milliseconds, Parse(text).TopicDefaults.Log.RetentionMs);
    }

    [Fact]
    public void Segments_close_early_for_the_retention_unless_their_time_is_set()
    {
        Dictionary<string, string> own = new() { ["segment.ms"] = "604800000" };

        Assert.True(Parse().TopicDefaults.Log.RollsForRetention);
        Assert.False(Parse().ForTopic(own).Log.RollsForRetention);
        Assert.False(Parse("log.roll.hours=168").TopicDefaults.Log.RollsForRetention);
        Assert.False(Parse("log.roll.ms=5").TopicDefaults.Log.RollsForRetention);
    }

    [Fact]
    public void Rolling_and_flushing_follow_their_synonyms()
    {
        BrokerConfiguration hours = Parse("log.roll.hours=1\nlog.roll.jitter.hours=2\nlog.flush.scheduler.interval.ms=3");
        Assert.Equal((3_600_000L, 7_200_000L, 3L), (hours.LogRollTimeMs, hours.LogRollJitterMs, hours.LogFlushIntervalMs));
        BrokerConfiguration both = Parse("log.roll.hours=1\nlog.roll.jitter.hours=2\nlog.flush.scheduler.interval.ms=3\nlog.roll.ms=10\nlog.roll.jitter.ms=11\nlog.flush.interval.ms=12");
        Assert.Equal((10L, 11L, 12L), (both.TopicDefaults.Log.SegmentMs, both.TopicDefaults.Log.SegmentJitterMs, both.TopicDefaults.Log.FlushMs));
    }

    [Fact]
    public void Log_dirs_stand_before_log_dir()
    {
        Assert.Equal(["/a"], Parse("log.dir=/a").LogDirs);
        Assert.Equal(["/b", "/c"], Parse("log.dir=/a\nlog.dirs=/b, /c").LogDirs);
        Assert.Equal("/b", Parse("log.dirs=/b,/c").MetadataLogDir);
    }

    [Fact]
    public void Listeners_have_the_protocols_of_the_map_and_are_advertised_without_the_controllers()
    {
        BrokerConfiguration configuration = Parse(
            """
            process.roles=broker,controller
            controller.quorum.voters=1@127.0.0.1:9093
            listeners=PLAINTEXT://127.0.0.1:9092,controller://127.0.0.1:9093,OUTSIDE://[::1]:0
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:SSL
            """);

        Assert.Equal(["PLAINTEXT", "CONTROLLER", "OUTSIDE"], configuration.Listeners.Select(listener => listener.Name));
        Assert.Equal(new ListenerEndpoint("OUTSIDE", "::1", 0, SecurityProtocol.Ssl), configuration.Listeners[2]);
        Assert.Equal("OUTSIDE://[::1]:0", configuration.Listeners[2].ToString());
        Assert.Equal(["PLAINTEXT", "OUTSIDE"], configuration.AdvertisedListeners.Select(listener => listener.Name));
        Assert.Equal("PLAINTEXT", configuration.InterBrokerListenerName);
        Assert.Equal(new QuorumVoter(1, "127.0.0.1", 9093), Assert.Single(configuration.QuorumVoters));
        Assert.True(configuration.IsSingleNode);
    }

    [Fact]
    public void An_advertised_listener_without_a_host_has_the_name_of_the_machine() =>
        Assert.NotEqual("", Assert.Single(Parse("listeners=PLAINTEXT://:9092").AdvertisedListeners).Host);

    [Theory]
    [InlineData("listeners=PLAINTEXT:9092", "Unable to parse PLAINTEXT:9092 to a broker endpoint")]
    [InlineData("listeners=PLAINTEXT://a:99999", "Unable to parse PLAINTEXT://a:99999")]
    [InlineData("listeners=", "Configuration 'listeners' must not be empty")]
    [InlineData("listeners=PLAINTEXT://:1,PLAINTEXT://:2", "Each listener must have a different name")]
    [InlineData("listeners=PLAINTEXT://:1,SSL://:1", "Each listener must have a different port")]
    [InlineData("listeners=NAMELESS://:1", "No security protocol defined for listener NAMELESS")]
    [InlineData("advertised.listeners=PLAINTEXT://0.0.0.0:9092", "nonroutable meta-address 0.0.0.0")]
    [InlineData("listeners=PLAINTEXT://0.0.0.0:9092", "nonroutable meta-address 0.0.0.0")]
    [InlineData("advertised.listeners=SSL://a:9092", "must be equal to or a subset of the ones defined in listeners")]
    [InlineData("listener.security.protocol.map=PLAINTEXT:TLS", "must be a listener name, a colon, and")]
    [InlineData("inter.broker.listener.name=PLAINTEXT\nsecurity.inter.broker.protocol=PLAINTEXT", "Only one of inter.broker.listener.name")]
    [InlineData("inter.broker.listener.name=SSL", "inter.broker.listener.name must be a listener name defined in advertised.listeners")]
    [InlineData("security.inter.broker.protocol=SSL", "inter.broker.listener.name must be a listener name defined in advertised.listeners")]
    [InlineData("controller.listener.names=CONTROLLER", "controller.listener.names must contain at least one value appearing in the 'listeners'")]
    [InlineData("controller.quorum.voters=1@host", "'1@host' must be an id, an at sign, a host")]
    [InlineData("controller.quorum.voters=2@host:1", "must be included in the set of voters")]
    [InlineData("controller.quorum.voters=1@host:1,1@other:2", "each voter must have a different id")]
    [InlineData("process.roles=broker\ncontroller.listener.names=CONTROLLER", "needs controller.quorum.bootstrap.servers or controller.quorum.voters")]
    [InlineData("process.roles=storage", "String must be one of: broker, controller")]
    [InlineData("node.id=2\nbroker.id=3", "node.id (2) and broker.id (3) must be equal")]
    [InlineData("node.id=-1", "Invalid value -1 for configuration node.id: Value must be at least 0")]
    [InlineData("num.partitions=many", "Invalid value many for configuration num.partitions: Not a number of type INT")]
    [InlineData("num.partitions=0", "Invalid value 0 for configuration num.partitions: Value must be at least 1")]
    [InlineData("auto.create.topics.enable=yes", "Invalid value yes for configuration auto.create.topics.enable: Expected value to be either true or false")]
    [InlineData("compression.type=rar", "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer")]
    [InlineData("log.dirs=/a,,/b", "Configuration 'log.dirs' values must not be empty.")]
    [InlineData("log.retention.ms=0", "log.retention.ms must be unlimited (-1) or")]
    [InlineData("log.roll.ms=0", "log.roll.ms must be greater than or equal to 1")]
    [InlineData("queued.max.request.bytes=5", "queued.max.request.bytes must be larger or equal")]
    [InlineData("max.connections.per.ip=0", "max.connections.per.ip can be set to zero only if")]
    [InlineData("max.connections.per.ip.overrides=host", "'host' must be a host, a colon, and a number of connections")]
    [InlineData("replica.fetch.wait.max.ms=40000", "replica.fetch.wait.max.ms should always be less than or equal")]
    [InlineData("group.consumer.heartbeat.interval.ms=100", "must be greater than or equal to group.consumer.min.heartbeat.interval.ms")]
    [InlineData("zookeeper.metadata.migration.enable=true", "zookeeper.connect must name the cluster to migrate")]
    [InlineData("zookeeper.connect=localhost:2181\ninter.broker.protocol.version=2.7", "Raise it to 2.8 or later")]
    [InlineData("barnabas.zookeeper.listener=2181", "it must be a host, a colon, and a port")]
    public void A_wrong_configuration_is_refused_with_a_message_that_names_the_key(string text, string message)
    {
        ConfigurationException refusal = Assert.Throws<ConfigurationException>(() => Parse(text));
        Assert.Contains(message, refusal.Message);
    }

    [Theory]
    [InlineData("node.id=abc", "Invalid value abc for configuration node.id: Not a number of type INT")]
    [InlineData("node.id=\"1\"", "Invalid value \"1\" for configuration node.id: Not a number of type INT")]
    [InlineData("broker.id=abc", "Invalid value abc for configuration broker.id: Not a number of type INT")]
    [InlineData("node.id=abc\ncontroller.quorum.voters=1@host:1", "Invalid value abc for configuration node.id: Not a number of type INT")]
    [InlineData("broker.session.timeout.ms=x\nbroker.heartbeat.interval.ms=8000", "Invalid value x for configuration broker.session.timeout.ms: Not a number of type INT")]
    [InlineData("log.dirs=/d/x/,/d/x", "log.dirs names the directory /d/x twice: /d/x/, /d/x")]
    public void A_wrong_value_is_reported_once_for_what_it_is(string text, string message) => Assert.Equal(
        message.Replace("/d/x twice", $"{Path.GetFullPath("/d/x")} twice"),
        Assert.Throws<ConfigurationException>(() => Parse(text)).Message);

    [Fact]
    public void A_log_directory_that_Apache_Kafka_misspelt_is_not_begun_anew()
    {
        using var temporary = new TemporaryDirectory();
        string root = temporary.Path.Replace('\\', '/');
        string file = Path.Combine(root, "server.properties");
        File.WriteAllText(file, $"node.id=1\nlog.dirs={root}/datä\n");
        Assert.Equal($"{root}/datä", BrokerConfiguration.Load(file).LogDirs[0]);

        Directory.CreateDirectory(Path.Combine(root, "datÃ¤"));
        string message = Assert.Throws<ConfigurationException>(() => BrokerConfiguration.Load(file)).Message;
        Assert.Contains($"{root}/datÃ¤ exists", message);
        Assert.EndsWith($"{root}/dat\\u00c3\\u00a4", message);

        File.WriteAllText(file, $"node.id=1\nlog.dirs={root}/dat\\u00c3\\u00a4\n");
        Assert.Equal($"{root}/datÃ¤", BrokerConfiguration.Load(file).LogDirs[0]);
    }

    [Fact]
    public void A_missing_node_id_is_refused() =>
        Assert.Contains("node.id", Assert.Throws<ConfigurationException>(() => BrokerConfiguration.Parse(new Dictionary<string, string>())).Message);

    [Fact]
    public void All_errors_are_told_at_once()
    {
        ConfigurationException refusal = Assert.Throws<ConfigurationException>(() => Parse("num.partitions=0\nnum.io.threads=x"));
        Assert.Contains("num.partitions", refusal.Message);
        Assert.Contains("num.io.threads", refusal.Message);
    }

    [Fact]
    public void A_password_never_shows_in_an_answer()
    {
        BrokerConfiguration configuration = Parse("ssl.keystore.password=hunter2\nlistener.name.a.ssl.key.password=hunter2\nmy.own.key=hunter2");
        Assert.All(configuration.Describe(), entry => Assert.DoesNotContain("hunter2", entry.ToString() + string.Join(',', entry.Synonyms)));
        Assert.True(configuration.Describe().Single(entry => entry.Name == "my.own.key").IsSensitive);
    }

    [Fact]
    public void Keys_without_effect_are_listed()
    {
        BrokerConfiguration configuration = Parse(
            "my.own.key=1\nssl.provider=SunJSSE\nnum.network.threads=8\nmetric.reporters=\nkafka.metrics.reporters=a.B\nlog.cleaner.threads=1\nzookeeper.set.acl=true");
        Assert.Equal(["my.own.key"], configuration.UnknownKeys);
        Assert.Equal(["kafka.metrics.reporters", "zookeeper.set.acl"], configuration.KeysNotActedOn);
    }

    [Fact]
    public void Dynamic_keys_without_effect_are_told_once()
    {
        BrokerConfiguration file = Parse("");
        BrokerConfiguration one = file.WithDynamic(
            new Dictionary<string, string> { ["metric.reporters"] = "a.B", ["num.network.threads"] = "5" }, new Dictionary<string, string>());
        BrokerConfiguration two = file.WithDynamic(
            new Dictionary<string, string> { ["metric.reporters"] = "a.C" }, new Dictionary<string, string> { ["listeners"] = "PLAINTEXT://:1" });
        var logger = new LogLines();

        Action<BrokerConfiguration> warn = ConfigurationLog.WarnOfDynamicKeysWithoutEffect(logger);
        warn(file);
        warn(one);
        warn(one);
        warn(two);

        Assert.Equal(["metric.reporters"], logger.Texts.Select(static line => line.Split(": ")[^1]));
    }

    [Fact]
    public void Listener_may_have_its_own_max_connections_and_nothing_else()
    {
        BrokerConfiguration configuration = Parse("max.connections=9\nlistener.name.plaintext.max.connections=3\nlistener.name.plaintext.connections.max.idle.ms=5");
        Assert.Equal([KeyValuePair.Create("PLAINTEXT", 3)], configuration.MaxConnectionsOfListeners);
        Assert.Equal(["listener.name.plaintext.connections.max.idle.ms"], configuration.KeysNotActedOn);

        BrokerConfiguration changed = configuration.WithDynamic(new Dictionary<string, string>(), new Dictionary<string, string> { ["listener.name.plaintext.max.connections"] = "4" });
        Assert.Equal([KeyValuePair.Create("PLAINTEXT", 4)], changed.MaxConnectionsOfListeners);
        Assert.Throws<ConfigurationException>(() => Parse("listener.name.plaintext.max.connections=many"));
    }

    [Fact]
    public void Dynamic_values_stand_above_the_file_and_below_each_other()
    {
        BrokerConfiguration file = Parse("message.max.bytes=1000\nnum.io.threads=2");
        BrokerConfiguration clusterWide = file.WithDynamic(new Dictionary<string, string> { ["message.max.bytes"] = "2000" }, new Dictionary<string, string>());
        BrokerConfiguration both = file.WithDynamic(new Dictionary<string, string> { ["message.max.bytes"] = "2000" }, new Dictionary<string, string> { ["message.max.bytes"] = "3000" });

        Assert.Equal((1000, 2000, 3000), (file.MessageMaxBytes, clusterWide.MessageMaxBytes, both.MessageMaxBytes));
        Assert.Equal(3000, both.TopicDefaults.Log.MaxMessageBytes);
        ConfigEntry entry = both.Describe().Single(entry => entry.Name == "message.max.bytes");
        Assert.Equal((ConfigSource.DynamicBroker, "3000", false), (entry.Source, entry.Value, entry.IsReadOnly));
        Assert.Equal(
            [
                new("message.max.bytes", "3000", ConfigSource.DynamicBroker), new("message.max.bytes", "2000", ConfigSource.DynamicDefaultBroker),
                new("message.max.bytes", "1000", ConfigSource.StaticBroker), new("message.max.bytes", "1048588", ConfigSource.Default),
            ],
            entry.Synonyms);
        ConfigEntry clusterDefault = Assert.Single(both.DescribeClusterDefaults());
        Assert.Equal([new("message.max.bytes", "2000", ConfigSource.DynamicDefaultBroker)], clusterDefault.Synonyms);
    }

    [Theory]
    [InlineData("barnabas.growing.topic.__consumer_offsets", "1")]
    [InlineData("plugin.token", null)]
    public void The_mark_of_a_growing_topic_is_not_hidden_like_an_unknown_setting(string key, string? shown)
    {
        BrokerConfiguration configuration = Parse("num.io.threads=2")
            .WithDynamic(new Dictionary<string, string> { [key] = "1" }, new Dictionary<string, string>());

        ConfigEntry described = Assert.Single(configuration.DescribeClusterDefaults());
        Assert.Equal((shown, shown is null), (described.Value, described.IsSensitive));
        Assert.Equal(shown, configuration.Describe().Single(entry => entry.Name == key).Value);
    }

    [Fact]
    public void A_wrong_dynamic_value_is_reported_and_has_no_effect()
    {
        BrokerConfiguration configuration = Parse("message.max.bytes=1000").WithDynamic(new Dictionary<string, string> { ["message.max.bytes"] = "-1" }, new Dictionary<string, string>());
        Assert.Equal(1000, configuration.MessageMaxBytes);
        Assert.Contains("message.max.bytes", Assert.Single(configuration.Errors));
    }

    [Theory]
    [InlineData("num.io.threads", "4", true, null)]
    [InlineData("some.plugin.key", "4", true, null)]
    [InlineData("zookeeper.connect", "4", true, null)]
    [InlineData("node.id", "4", true, "Cannot update these configs dynamically: [node.id]")]
    [InlineData("listener.name.external.ssl.keystore.location", "/a", true, null)]
    [InlineData("ssl.keystore.location", "/a", true, "These security configs can be dynamically updated only per-listener using the listener prefix: [ssl.keystore.location]")]
    [InlineData("listeners", "PLAINTEXT://:9092", false, "Cannot update these configs at default cluster level, broker id must be specified: [listeners]")]
    [InlineData("num.io.threads", "0", false, "Invalid value 0 for configuration num.io.threads: Value must be at least 1")]
    [InlineData("max.connections", "0", true, "Invalid value 0 for configuration max.connections: Value must be at least 1: nobody could connect any more to change it back")]
    [InlineData(
        "listener.name.external.max.connections", "0", true,
        "Invalid value 0 for configuration listener.name.external.max.connections: Value must be at least 1: nobody could connect any more to change it back")]
    public void Dynamic_changes_follow_the_update_mode(string name, string text, bool isPerBroker, string? error) =>
        Assert.Equal(error, DynamicBrokerRules.Validate(new Dictionary<string, string> { [name] = text }, isPerBroker));

    [Theory]
    [InlineData("num.io.threads", "4", null)]
    [InlineData("num.io.threads", "16", null)]
    [InlineData("num.io.threads", "3", "Dynamic thread count update validation failed for num.io.threads=3, value should be at least half the current value 8")]
    [InlineData("num.io.threads", "17", "Dynamic thread count update validation failed for num.io.threads=17, value should not be greater than double the current value 8")]
    [InlineData("log.cleaner.threads", "0", "Dynamic thread count update validation failed for log.cleaner.threads=0, value should be at least 1")]
    public void Number_of_threads_changes_step_by_step(string name, string text, string? error)
    {
        BrokerConfiguration current = Parse();
        Assert.Equal(error, DynamicBrokerRules.FaultOfThreads(current, current.WithDynamic(new Dictionary<string, string> { [name] = text }, new Dictionary<string, string>())));
    }

    [Theory]
    [InlineData("/a", null)]
    [InlineData("*", null)]
    [InlineData("/a,/c", "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : /c")]
    public void Only_log_directories_are_cordoned(string cordoned, string? error) => Assert.Equal(
        error,
        Parse("log.dirs=/a,/b").WithDynamic(new Dictionary<string, string>(), new Dictionary<string, string> { ["cordoned.log.dirs"] = cordoned }).Errors.SingleOrDefault());

    private static BrokerConfiguration Parse(string text = "")
    {
        Dictionary<string, string> properties = PropertiesReader.Parse(text);
        if (!properties.ContainsKey("broker.id"))
        {
            properties.TryAdd("node.id", "1");
        }

        return BrokerConfiguration.Parse(properties);
    }
}
