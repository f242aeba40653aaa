using Barnabas.Broker.Configuration;
using Barnabas.Cli.Server;

namespace Barnabas.Tools.Tests.Server;

/// <summary>The variables and paths of the images of Apache Kafka, Confluent and Bitnami.</summary>
public sealed class ContainerImagesTests : IDisposable
{
    private const string Tls = "KAFKA_ADVERTISED_LISTENERS=SSL://a:9093", BitnamiTls = "KAFKA_CFG_LISTENERS=SSL://:9093";

    private readonly string _root = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("PLAINTEXT://localhost:9092", "KAFKA_ZOOKEEPER_CONNECT=zk:2181")]
    [InlineData(null, "KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181")]
    [InlineData("PLAINTEXT://localhost:9092", "KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181", "KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR=1")]
    [InlineData("PLAINTEXT://a:9092", "KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181", "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://a:9092")]
    public void ZooKeeper_without_roles_means_ZooKeeper_mode_and_a_generated_id(string? advertised, params string[] variables)
    {
        var properties = Read(variables);
        var node = BrokerConfiguration.Parse(properties);
        Assert.Equal((true, -1), (node.ZooKeeper.IsMode, node.NodeId));
        Assert.Equal(advertised, properties.GetValueOrDefault("advertised.listeners"));
    }

    [Theory]
    [InlineData(false, "version=1\nnode.id=1", false)]
    [InlineData(true, "version=1\nnode.id=1", true)]
    [InlineData(true, "version=0\nbroker.id=1", false)]
    [InlineData(true, "version=7", false)]
    public void ZooKeeper_without_roles_leaves_data_of_KRaft_in_its_mode(bool isZooKeeperMode, string meta, bool isMigrating)
    {
        string data = Path.GetDirectoryName(Mount("/var/lib/kafka/data/meta.properties", $"cluster.id=5L6g3nShT-eMCtK--X86sw\n{meta}"))!;
        string[] settings = ["zookeeper.connect=zk:2181", $"zookeeper.metadata.migration.enable={isMigrating}"];

        var ofContainer = ServerProperties.Read(null, settings, Variables(), _root);
        var withoutFile = ServerProperties.Read(null, [.. settings, $"log.dirs={data}"], environment: null);

        Assert.All([ofContainer, withoutFile], properties =>
        {
            var node = BrokerConfiguration.Unchecked(properties);
            Assert.Equal(isZooKeeperMode, node.ZooKeeper.IsMode);
            Assert.Equal(!isZooKeeperMode, node.KeysNotActedOn.Contains("zookeeper.connect"));
        });
    }

    [Fact]
    public void Default_cluster_id_is_that_of_Apaches_image_unless_Bitnamis_variable_is_set()
    {
        Assert.Equal("5L6g3nShT-eMCtK--X86sw", ContainerEnvironment.DefaultClusterId(Variables("KAFKA_KRAFT_CLUSTER_ID=")));
        Assert.Equal("abcdefghijklmnopqrstuv", ContainerEnvironment.DefaultClusterId(Variables("KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv")));
    }

    [Fact]
    public void Secret_files_become_locations_and_passwords()
    {
        string keys = Mount("/etc/kafka/secrets/node.jks"), trust = Mount("/etc/kafka/secrets/trust.jks");
        Array.ForEach(["store", "key", "trust"], name => Mount($"/etc/kafka/secrets/{name}", $"{name} secret\n"));

        var properties = Read(
            Tls, "KAFKA_SSL_KEYSTORE_FILENAME=node.jks", "KAFKA_SSL_KEYSTORE_CREDENTIALS=store", "KAFKA_SSL_KEY_CREDENTIALS=key",
            "KAFKA_SSL_KEY_PASSWORD=replaced",
            "KAFKA_SSL_TRUSTSTORE_FILENAME=trust.jks", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS=trust");

        Assert.Equal(
            [
                "ssl.key.password=key secret", $"ssl.keystore.location={keys}", "ssl.keystore.password=store secret",
                $"ssl.truststore.location={trust}", "ssl.truststore.password=trust secret",
            ],
            TlsKeys(properties));
    }

    [Fact]
    public void Missing_secret_file_does_no_harm_without_TLS_or_if_the_key_is_set()
    {
        Assert.Empty(TlsKeys(Read("KAFKA_SSL_KEYSTORE_FILENAME=gone.jks")));
        Assert.Equal(["ssl.keystore.location=/own.jks"], TlsKeys(Read(Tls, "KAFKA_SSL_KEYSTORE_FILENAME=gone.jks", "KAFKA_SSL_KEYSTORE_LOCATION=/own.jks")));
    }

    [Theory]
    [InlineData("KAFKA_CFG_AUTHORIZER_CLASS_NAME", "authorizer.class.name")]
    [InlineData("KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "listener.name.sasl_ssl.ssl.client.auth")]
    [InlineData("KAFKA_CFG_SASL_OAUTHBEARER_ASSERTION_FILE", "sasl.oauthbearer.assertion.file")]
    [InlineData("KAFKA_CFG_ZOOKEEPER_CLIENTCNXNSOCKET", "zookeeper.clientCnxnSocket")]
    public void Bitnamis_variable_sets_its_key(string variable, string key) => Assert.Equal("x", Read($"{variable}=x")[key]);

    [Fact]
    public void Bitnamis_stores_are_found_and_clients_need_certificates()
    {
        string keys = Mount("/opt/bitnami/kafka/config/certs/kafka.keystore.jks"), trust = Mount("/bitnami/kafka/config/certs/kafka.truststore.jks");

        var properties = Read(BitnamiTls, $"KAFKA_CERTIFICATE_PASSWORD_FILE={Mount("/run/secret", "pw\n")}", "KAFKA_TLS_OUTER_CLIENT_AUTH=none");

        Assert.Equal(
            [
                "listener.name.outer.ssl.client.auth=none", "ssl.client.auth=required", $"ssl.keystore.location={keys}", "ssl.keystore.password=pw",
                $"ssl.truststore.location={trust}", "ssl.truststore.password=pw",
            ],
            TlsKeys(properties));
        Assert.Empty(BrokerConfiguration.Unchecked(properties).UnknownKeys);
    }

    [Fact]
    public void Bitnamis_PEM_files_are_found()
    {
        Mount("/bitnami/kafka/config/certs/kafka.keystore.key", "KEY");
        Mount("/bitnami/kafka/config/certs/kafka.keystore.pem", "CHAIN");
        string trust = Mount("/elsewhere/ca.pem");

        Assert.Equal(
            [
                "ssl.client.auth=requested", "ssl.keystore.certificate.chain=CHAIN", "ssl.keystore.key=KEY", "ssl.keystore.type=PEM",
                $"ssl.truststore.location={trust}", "ssl.truststore.type=PEM",
            ],
            TlsKeys(Read(BitnamiTls, "KAFKA_TLS_TYPE=PEM", "KAFKA_TLS_CLIENT_AUTH=requested", $"KAFKA_TLS_TRUSTSTORE_FILE={trust}")));
    }

    [Fact]
    public void Bitnamis_volume_has_the_configuration_and_the_data_unless_data_is_elsewhere_already()
    {
        Mount("/bitnami/kafka/config/server.properties", "super.users=User:admin");
        Assert.Equal(("User:admin", $"{_root}/var/lib/kafka/data"), (Read()["super.users"], Read()["log.dirs"]));

        Mount("/proc/self/mountinfo", "30 20 8:1 /srv/kafka /bitnami rw - ext4 /dev/sda1 rw\n");
        Assert.Equal($"{_root}/bitnami/kafka/data", Read()["log.dirs"]);

        Mount("/var/lib/kafka/data/meta.properties");
        Assert.Equal($"{_root}/var/lib/kafka/data", Read()["log.dirs"]);
        Assert.Contains("this node's data is in", Assert.Throws<ConfigurationException>(() => Read($"KAFKA_CFG_LOG_DIRS={_root}/empty")).Message);
    }

    [Fact]
    public void Client_authentication_follows_its_variable_and_no_other()
    {
        Assert.Empty(TlsKeys(Read(Tls, "KAFKA_CFG_AUTO_CREATE_TOPICS_ENABLE=true")));

        Mount("/bitnami/kafka/config/server.properties", "ssl.client.auth=none\nssl.truststore.location=/trust.jks");
        Assert.Equal("required", Read(BitnamiTls, "KAFKA_TLS_CLIENT_AUTH=required")["ssl.client.auth"]);
    }

    [Theory]
    [InlineData("/etc/kafka/secrets/gone.jks", Tls, "KAFKA_SSL_TRUSTSTORE_FILENAME=gone.jks")]
    [InlineData("must name a file in /etc/kafka/secrets", Tls, "KAFKA_SSL_KEY_CREDENTIALS=hunter2")]
    [InlineData("different values", BitnamiTls, "KAFKA_TLS_CLIENT_AUTH=required", "KAFKA_CFG_SSL_CLIENT_AUTH=none")]
    [InlineData("KAFKA_CFG_SUPER_USERS and KAFKA_SUPER_USERS", "KAFKA_SUPER_USERS=User:a", "KAFKA_CFG_SUPER_USERS=User:hunter2")]
    [InlineData("there is no trust store", BitnamiTls)]
    [InlineData("KAFKA_CLIENT_PASSWORDS", "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092", "KAFKA_CLIENT_PASSWORDS=hunter2")]
    [InlineData("KAFKA_ZOOKEEPER_PROTOCOL", "KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181", "KAFKA_ZOOKEEPER_PROTOCOL=SASL")]
    [InlineData("ALLOW_PLAINTEXT_LISTENER", "ALLOW_PLAINTEXT_LISTENER=no")]
    [InlineData("KAFKA_NODE_ID_COMMAND", "KAFKA_NODE_ID_COMMAND=echo 2")]
    [InlineData("KAFKA_ENABLE_FIPS", "KAFKA_ENABLE_FIPS=true")]
    [InlineData("write KAFKA_LOG_RETENTION_MS", "KAKFA_LOG_RETENTION_MS=-1")]
    [InlineData("KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS", "KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS=CONFLUENT")]
    public void What_cannot_be_applied_stops_the_start(string named, params string[] variables)
    {
        string message = Assert.Throws<ConfigurationException>(() => Read(variables)).Message;
        Assert.Contains(named, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Theory]
    [InlineData("KAFKA_RETENTION_MS=-1", "KAFKA_LOG_RETENTION_MS")]
    [InlineData("KAFKA_CFG_AUTHORISER_CLASS_NAME=a", "KAFKA_CFG_AUTHORIZER_CLASS_NAME")]
    [InlineData("KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH=required", "KAFKA_LISTENER_NAME_SASL__SSL_SSL_CLIENT_AUTH")]
    [InlineData(
        "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM_SHA_512_SASL_JAAS_CONFIG=a", "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___512_SASL_JAAS_CONFIG")]
    public void A_variable_that_was_meant_for_a_key_stops_the_start(string variable, string meant)
    {
        var variables = Variables(variable, "KAFKA_LISTENERS=PLAINTEXT://:9092,SASL_SSL://:9093");

        string message = Assert.Throws<ConfigurationException>(() => new EffectiveSettings(null, [], variables, _root)).Message;

        Assert.StartsWith($"{variable.Split('=')[0]}: ", message);
        Assert.EndsWith($"that is {meant}.", message);
    }

    [Fact]
    public void A_misspelt_variable_that_would_change_nothing_does_not_stop_the_start()
    {
        var settings = new EffectiveSettings(null, [], Variables("KAFKA_DELETE_TOPICS_ENABLE=true", "KAKFA_NUM_PARTITIONS=1"), _root);

        Assert.EndsWith("that is KAFKA_DELETE_TOPIC_ENABLE.", Assert.Single(settings.Configuration.HarmlessMisspellings));
    }

    /// <summary>As Java reads the file that <c>kafka.docker.KafkaDockerWrapper</c> of Kafka 4.4 writes.</summary>
    [Theory]
    [InlineData("KAFKA_SASL_JAAS_CONFIG", "M required \\\n  a=\"b\" \\\r\nc=\"d\";\\\n", "M required a=\"b\" c=\"d\";")]
    [InlineData("KAFKA_SASL_JAAS_CONFIG", @"M required \ a=\""b\\\\c\"";", @"M required  a=""b\\c"";")]
    [InlineData("KAFKA_SSL_PRINCIPAL_MAPPING_RULES", @"RULE:^CN=(\\w+)\\.shop\$/$1/L", @"RULE:^CN=(\w+)\.shop$/$1/L")]
    [InlineData("KAFKA_SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES", "RULE:[1:$1](a\\\\.b)s/a/b/,\\\n DEFAULT", @"RULE:[1:$1](a\.b)s/a/b/,DEFAULT")]
    [InlineData("KAFKA_SUPER_USERS", @"User\:CN\=M\u00fcller\\, Jo", @"User:CN=Müller\, Jo")]
    [InlineData("KAFKA_SSL_KEYSTORE_KEY", @"BEGIN\nQUJD\nEND", "BEGIN\nQUJD\nEND")]
    [InlineData("KAFKA_SSL_KEY_PASSWORD", @"a\\b", @"a\b")]
    public void Escapes_in_a_variable_are_read_as_in_Apaches_image(string variable, string text, string value) =>
        Assert.Equal(value, Read($"{variable}={text}")[ContainerEnvironment.KeyOf(variable)]);

    [Theory]
    [InlineData("KAFKA_SSL_PRINCIPAL_MAPPING_RULES", @"RULE:^CN=(\w+)\\,\/$/$1/")]
    [InlineData("KAFKA_SSL_PRINCIPAL_MAPPING_RULES", @"RULE:^CN=(.*)\.shop$/$1/")]
    [InlineData("KAFKA_SASL_JAAS_CONFIG", @"M required password=""a\\b"";")]
    [InlineData("KAFKA_SASL_JAAS_CONFIG", "M required\n  password=\"a\";")]
    [InlineData("KAFKA_SSL_KEY_PASSWORD", @"pa\ss")]
    [InlineData("KAFKA_SSL_KEY_PASSWORD", @"a\under")]
    [InlineData("KAFKA_SSL_KEY_PASSWORD", @"pass\")]
    [InlineData("KAFKA_SSL_KEYSTORE_LOCATION", @"C:\tmp\node.jks")]
    public void Value_that_Apaches_image_would_damage_stays_as_it_was_typed(string variable, string text) =>
        Assert.Equal(text, Read($"{variable}={text}")[ContainerEnvironment.KeyOf(variable)]);

    [Fact]
    public void Existing_directory_and_the_text_of_a_secret_file_keep_their_backslashes()
    {
        string data = Directory.CreateDirectory($@"{_root}/my\ data").FullName;

        var properties = Read($"KAFKA_LOG_DIRS={data}", $"KAFKA_CFG_SSL_KEY_PASSWORD_FILE={Mount("/run/secret", @"a\\b")}");

        Assert.Equal((data, @"a\\b"), (properties["log.dirs"], properties["ssl.key.password"]));
    }

    [Fact]
    public void Variables_of_Kubernetes_and_of_other_images_are_no_misspellings() => Assert.Empty(BrokerConfiguration.Parse(Read(
        "KAFKA_PORT=tcp://10.0.0.1:9092", "KAFKA_PORT_9092_TCP_ADDR=10.0.0.1", "KAFKA_SERVICE_HOST=10.0.0.1", "KAFKA_BROKER_PORT=9092",
        "KAFKA_NODE_IP=10.0.0.2", "KAFKA_BROKER_1=kafka-1:9092", "KAFKA_BROKERS=kafka:9092", "KAFKA_NAME=/app/kafka", "KAFKA2_BROKER_RACK=b",
        "KAFKA_BASE_DIR=/opt", "KAFKA_LIB_DIR=/opt/libs", "KAFKA_CREATE_TOPICS=a:1:1", "KAFKA_ADVERTISED_HOST_NAME=kafka",
        "KAFKA_CFG_LOG_RETENTION_CHECK_INTERVALS_MS=300000", "KAFKA_CFG_MAX_REQUEST_SIZE=5", "KAFKA_FETCH_MIN_BYTES=1",
        "KAFKA_MAX_MESSAGE_BYTES=5000000", "KAFKA_MESSAGE_MAX_BYTES=5000000", "KAFKA_LOG4J_DIR=/opt/logs",
        "XKAFKA_BROKER_RACK=a")).Errors);

    [Fact]
    public void Variables_that_protect_nothing_on_this_node_are_dropped() => Assert.Empty(BrokerConfiguration.Parse(Read(
        "KAFKA_CLIENT_USERS=a", "KAFKA_ZOOKEEPER_PROTOCOL=SASL", "KAFKA_TLS_TYPE=PEM", "ALLOW_PLAINTEXT_LISTENER=yes", "KAFKA_ENABLE_KRAFT=yes")).UnknownKeys);

    private static Dictionary<string, string> Variables(params string[] lines) =>
        lines.Select(static line => line.Split('=', 2)).GroupBy(static pair => pair[0]).ToDictionary(static same => same.Key, static same => same.Last()[1]);

    private static string[] TlsKeys(Dictionary<string, string> properties) =>
        [.. properties.Where(static pair => pair.Key.Contains("ssl.")).Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)];

    private Dictionary<string, string> Read(params string[] variables) => ServerProperties.Read(null, [], Variables(variables), _root);

    private string Mount(string path, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.WriteAllText(_root + path, text);
        return _root + path;
    }
}
