using Barnabas.Broker.Configuration;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class RemoteStoreSettingsTests
{
    private const string Enabled = "remote.log.storage.system.enable=true";
    private const string Aiven = "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager";
    private const string Backend = "storage.backend.class=io.aiven.kafka.tieredstorage.storage.";

    private static readonly string Root = Path.GetFullPath("/tiered");

    [Fact]
    public void Without_the_switch_the_keys_of_the_plug_in_mean_no_store() =>
        Assert.Equal(RemoteStoreSettings.None, Read(Aiven, $"rsm.config.{Backend}gcs.GcsStorage"));

    [Fact]
    public void The_url_alone_names_a_store() =>
        Assert.Equal(new RemoteStoreSettings(new DirectoryAddress(Root), null), Read($"barnabas.remote.storage.url={Root}"));

    [Fact]
    public void Keys_that_are_misspelled_or_that_the_url_overrides_are_named()
    {
        RemoteStoreSettings settings = Read(
            $"barnabas.remote.storage.url={Root}", "rsm.config.key.prefix=a/", "rsm.config.encryption.enable=true", "rsm.config.segment.format=kafka");

        Assert.Equal("rsm.config.encryption.enable, rsm.config.key.prefix", settings.UnusedKeys);
    }

    [Fact]
    public void Aivens_keys_may_have_another_prefix()
    {
        BrokerConfiguration configuration = Parse(
            Enabled, Aiven, "remote.log.storage.manager.impl.prefix=tier.", $"tier.{Backend}filesystem.FileSystemStorage", $"tier.storage.root={Root}",
            "tier.key.prefix=eu/", "rlmm.config.remote.log.metadata.topic.num.partitions=5", "rsm.config.key.prefix=other/");

        Assert.Equal(new DirectoryAddress(Root) { KeyPrefix = "eu/" }, RemoteStoreSettings.Read(configuration).Address);
        Assert.Equal(["rsm.config.key.prefix"], configuration.UnknownKeys);
    }

    [Theory]
    [InlineData("barnabas.remote.storage.url names no store", Enabled)]
    [InlineData("com.example.Tier", Enabled, "remote.log.storage.manager.class.name=com.example.Tier")]
    [InlineData("com.example.Catalog", Enabled, Aiven, "remote.log.metadata.manager.class.name=com.example.Catalog")]
    [InlineData("factor is -1", Enabled, Aiven, "rlmm.config.remote.log.metadata.topic.replication.factor=-1")]
    [InlineData("key=[hidden]", Enabled, Aiven, "rlmm.config.remote.log.metadata.topic.min.isr=2aws.secret.access.key=hunter2")]
    [InlineData("Google Cloud Storage", Enabled, Aiven, $"rsm.config.{Backend}gcs.GcsStorage")]
    [InlineData("encryption", "barnabas.remote.storage.url=s3://logs", "rsm.config.encryption.enabled=true")]
    [InlineData("s3://logs needs the barnabas executable", "barnabas.remote.storage.url=s3://logs")]
    public void A_store_that_cannot_be_used_is_named_and_does_not_stop_the_start(string reason, params string[] lines)
    {
        RemoteStoreSettings settings = Read(lines);
        Assert.Null(settings.Address);
        Assert.Contains(reason, settings.Unsupported);
    }

    [Fact]
    public void Secrets_appear_in_no_description_and_in_no_error()
    {
        BrokerConfiguration configuration = Parse("barnabas.remote.storage.url=s3://logs", "rsm.config.storage.aws.secret.access.key=hunter2");
        ConfigEntry entry = configuration.Describe().Single(static entry => entry.Name.StartsWith("rsm.", StringComparison.Ordinal));
        Assert.Null(entry.Value);
        Assert.All(entry.Synonyms, static synonym => Assert.Null(synonym.Value));

        string error = Assert.Throws<ConfigurationException>(() => Parse("barnabas.remote.storage.url=s3://logs?pass=hunter2")).Message;
        Assert.Contains("barnabas.remote.storage.url", error);
        Assert.DoesNotContain("hunter2", error);
    }

    [Theory]
    [InlineData("aws.secret.access.key")]
    [InlineData("aws.session.token")]
    [InlineData("azure.account.key")]
    [InlineData("azure.sas.token")]
    [InlineData("azure.connection.string")]
    [InlineData("aws.secret.access.key", "   = ")]
    [InlineData("aws.secret.access.key", ":")]
    public void A_secret_that_a_backslash_has_joined_to_the_url_is_neither_used_nor_shown(string key, string separator = "=")
    {
        BrokerConfiguration configuration = Parse($"barnabas.remote.storage.url={Root}rsm.config.storage.{key}{separator}hunter2");

        string? reason = RemoteStoreSettings.Read(configuration).Unsupported;

        Assert.Contains("backslash", reason);
        Assert.DoesNotContain("hunter2", reason + string.Concat(configuration.Describe().Select(static entry => entry.Value)));
    }

    private static RemoteStoreSettings Read(params string[] lines) => RemoteStoreSettings.Read(Parse(lines));

    private static BrokerConfiguration Parse(params string[] lines) =>
        BrokerConfiguration.Parse(
            lines.Append("node.id=1").Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]));
}
