using Barnabas.Network.Sasl.Jaas;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Kubernetes;

/// <summary>What the chart mounts in its pods. <paramref name="root"/> comes before the fixed paths. Immutable.</summary>
internal sealed class PodFiles(string root = "")
{
    /// <summary>The super user as which nodes and hooks log in.</summary>
    public const string NodeUser = "node";

    public static string PodName => Environment.GetEnvironmentVariable("POD_NAME") ?? "";

    public string ReleaseFile => $"{root}/etc/barnabas/release/release.json";

    public string Key => $"{root}/etc/barnabas/tls/tls.key";

    public string Certificate => $"{root}/etc/barnabas/tls/tls.crt";

    public string Authority => $"{root}/etc/barnabas/tls/ca.crt";

    /// <summary>Below the volume's root, whose lost+found Apache Kafka would refuse.</summary>
    public string Data => $"{root}/var/lib/kafka/data/logs";

    /// <summary>Exists once Kubernetes has asked this pod to stop.</summary>
    public string StopRequest => $"{root}/tmp/barnabas-stop-request";

    /// <summary>Exists while this pod claims the next turn to stop.</summary>
    public string StopClaim => $"{root}/tmp/barnabas-stop-claim";

    /// <summary>The names with two dots are the kubelet's.</summary>
    public IEnumerable<string> Users => new DirectoryInfo(UsersDirectory).EnumerateFiles()
        .Select(static file => file.Name).Where(static name => !name.StartsWith("..", StringComparison.Ordinal));

    private string UsersDirectory => $"{root}/etc/barnabas/users";

    public string ReadReleaseText() => Read(ReleaseFile, "This command runs only in the pods of the Helm chart.");

    public Release ReadRelease() => Release.Parse(ReadReleaseText());

    /// <summary>A Secret that was made from a file often ends in a line break.</summary>
    public string PasswordOf(string user)
    {
        string advice = $"The Secret in auth.secret needs a password under the key '{user}'.";
        string password = Read($"{UsersDirectory}/{user}", advice).TrimEnd('\r', '\n');
        return password.Length > 0 ? password : throw new ToolException(advice);
    }

    /// <summary>For the internal listener. It names the pods, because the Service has only those that are ready.</summary>
    public Dictionary<string, string> ClientProperties(Release release) => ClientProperties(
        release, string.Join(',', release.BrokerIds.Select(id => $"{release.HostOf(id)}:{Release.InternalPort}")), "PLAIN");

    public Dictionary<string, string> ClientProperties(Release release, string servers, string mechanism)
    {
        Dictionary<string, string> properties = new() { ["bootstrap.servers"] = servers, ["security.protocol"] = release.Protocol };
        if (release.Tls)
        {
            properties["ssl.truststore.location"] = Authority;
        }

        if (release.Auth)
        {
            properties["sasl.mechanism"] = mechanism;
            properties["sasl.jaas.config"] = JaasEntry.Format(mechanism, ("username", NodeUser), ("password", PasswordOf(NodeUser)));
        }

        return properties;
    }

    private static string Read(string path, string advice)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{failure.Message} {advice}", failure);
        }
    }
}
