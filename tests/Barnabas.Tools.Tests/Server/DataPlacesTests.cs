using Barnabas.Broker.Configuration;
using Barnabas.Cli.Server;

namespace Barnabas.Tools.Tests.Server;

/// <summary>The lines of the mount table are in the form of proc(5), with the paths that Docker, Kubernetes and systemd use.</summary>
public sealed class DataPlacesTests : IDisposable
{
    private const string Own = "/var/lib/kafka/data", Apache = "/tmp/kafka-logs", Combined = "/tmp/kraft-combined-logs";
    private const string Bitnami = "/bitnami/kafka/data";
    private const string Named = "/var/lib/docker/volumes/shop_kafka/_data";
    private const string Unnamed = "/var/lib/docker/volumes/0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef/_data";
    private const string EmptyDir = "/var/lib/kubelet/pods/7/volumes/kubernetes.io~empty-dir/scratch";

    private readonly TemporaryDirectory _root = new();

    public DataPlacesTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Containers and systemd have the paths of Linux.");
        Directory.CreateDirectory($"{_root.Path}/proc/self");
        Mount("/", "/", "overlay");
    }

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData(Apache, Apache)]
    [InlineData(Combined, Combined)]
    [InlineData(Bitnami, Bitnami, Apache)]
    [InlineData(Own, Own, Apache)]
    public void Existing_data_is_used_and_other_data_is_named(string expected, params string[] used)
    {
        Mount(Own, Unnamed);
        foreach (string path in used)
        {
            Mount(path, Named);
            Format(path);
        }

        Assert.Equal(expected, Choose());
        Assert.Equal(used.Skip(1).Select(static path => $"{path} also has data"), Check(expected).Select(static text => text.Split(',')[0]));
    }

    [Fact]
    public void Data_at_both_of_Apaches_paths_stops_the_start()
    {
        Mount("/tmp", Named);
        Format(Apache);
        Format(Combined);
        Assert.Contains($"Both {Apache} and {Combined}", Assert.Throws<ConfigurationException>(Choose).Message);
        Assert.StartsWith($"{Apache} also has data", Assert.Single(Check(Combined)));
    }

    [Theory]
    [InlineData(Apache, Apache, Named, "ext4", "rw")]
    [InlineData(Combined, Combined, "/home/me/data", "ext4", "rw")]
    [InlineData(Own, Apache, Named, "ext4", "ro")]
    [InlineData(Own, Apache, Unnamed, "ext4", "rw")]
    [InlineData(Own, Apache, EmptyDir, "ext4", "rw")]
    [InlineData(Own, Apache, "/", "tmpfs", "rw")]
    [InlineData(Own, "/tmp", Named, "ext4", "rw")]
    public void Empty_volume_at_Apaches_path_is_used_if_it_outlives_the_container(
        string expected, string point, string source, string type, string mode)
    {
        Mount(Own, Named);
        Mount(point, source, type, mode);
        Assert.Equal(expected, Choose());
    }

    [Theory]
    [InlineData(Own, Unnamed, true)]
    [InlineData(Own, Named, false)]
    [InlineData(Combined, Named, true)]
    [InlineData("/var/lib/kafka/data-2", Named, true)]
    public void Container_starts_without_a_lasting_volume_but_says_so(string directory, string source, bool warns)
    {
        Mount("/var/lib/kafka", Unnamed);
        Mount(Own, source);
        Assert.Equal(warns, Check(directory).Select(FirstSentence).Contains($"The data in {directory} is lost when this container is removed"));
    }

    [Theory]
    [InlineData(Own)]
    [InlineData(Apache)]
    [InlineData(Bitnami)]
    public void Named_directory_is_used_beside_a_volume_with_data_as_in_earlier_releases(string used)
    {
        Mount(used, Named);
        Mount("/data", Named);
        Format(used);
        Assert.StartsWith($"{used} also has data", Assert.Single(Check("/data")));
        Assert.Empty(Check(used));
        Assert.Empty(Check("/data", isContainer: false));
    }

    [Theory]
    [InlineData(Apache, Named, "/data", true)]
    [InlineData(Own, Named, "/data", true)]
    [InlineData(Own, Unnamed, "/data", false)]
    [InlineData(Apache, Named, $"{Apache}/node-1", false)]
    public void Volume_that_gets_no_data_is_named(string point, string source, string directory, bool warns)
    {
        Mount("/data", Named);
        Mount(point, source);
        Assert.Equal(warns ? [$"The volume at {point} is not used: this node keeps its data in {directory}"] : [], Check(directory));
    }

    [Fact]
    public void Temporary_directory_gets_a_warning_and_a_private_one_is_refused()
    {
        Assert.Contains("is in a temporary directory", Assert.Single(Check(Combined, isContainer: false)));
        Assert.Empty(Check("/tmp-data", isContainer: false));

        Mount("/tmp", "/tmp/systemd-private-9f2c-barnabas.service-Ab12Cd/tmp");
        Assert.Contains("PrivateTmp", Assert.Throws<ConfigurationException>(() => Check(Combined, isContainer: false)).Message);
        Assert.Empty(Check("/var/lib/barnabas", isContainer: false));
        Assert.DoesNotMatch("(?m)^(PrivateTmp|DynamicUser)=", Repository.Read("packaging/barnabas.service"));
    }

    [Fact]
    public void Effective_settings_have_no_secrets_and_never_replace_a_mounted_file()
    {
        string path = $"{_root.Path}/server.properties";
        string[] secrets = ["ssl.key.password", "listener.name.a.plain.sasl.jaas.config", "rsm.config.storage.aws.secret.access.key"];
        Assert.Null(Settings(["node.id=7", .. secrets.Select(static key => $"{key}=hunter2")]).Write(path));
        Assert.Contains("node.id=7", File.ReadAllLines(path));
        Assert.DoesNotContain("hunter2", File.ReadAllText(path));
        Assert.True(EffectiveSettings.HasWritten(path));

        Mount(_root.Path, "/home/me/config");
        Assert.EndsWith("is mounted", Settings(["node.id=8"]).Write(path));
        Assert.Contains("node.id=7", File.ReadAllLines(path));

        EffectiveSettings Settings(string[] overrides) => new(file: null, overrides, new Dictionary<string, string>(), _root.Path);
    }

    private static string FirstSentence(string text) => text.Split(". ")[0];

    private string Choose() => new DataPlaces(isContainer: true, _root.Path).ChooseDefault()[_root.Path.Length..];

    private List<string> Check(string directory, bool isContainer = true) => new DataPlaces(isContainer, _root.Path)
        .Check(BrokerConfiguration.Unchecked(new Dictionary<string, string> { ["log.dirs"] = _root.Path + directory }));

    private void Format(string directory)
    {
        Directory.CreateDirectory(_root.Path + directory);
        File.WriteAllText($"{_root.Path}{directory}/meta.properties", "");
    }

    private void Mount(string point, string source, string type = "ext4", string mode = "rw")
    {
        Directory.CreateDirectory(_root.Path + point);
        File.AppendAllText($"{_root.Path}/proc/self/mountinfo", $"30 20 8:1 {source} {point} {mode},relatime master:1 - {type} /dev/sda1 rw\n");
    }
}
