using Barnabas.Network.Sasl.Jaas;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>What the chart mounts in its pods. <paramref name="root"/> comes before the fixed paths. Thread-safe.</summary>
internal sealed class PodFiles(string root = "")
{
    /// <summary>The super user as which nodes and hooks log in.</summary>
    public const string NodeUser = "node";

    /// <summary>Null outside the node's process.</summary>
    private string? _firstPassword;

    public static string PodName => Environment.GetEnvironmentVariable("POD_NAME") ?? "";

    public string ReleaseFile => $"{root}/etc/barnabas/release/release.json";

    public string Key => $"{root}/etc/barnabas/tls/tls.key";

    public string Certificate => $"{root}/etc/barnabas/tls/tls.crt";

    public string Authority => $"{root}/etc/barnabas/tls/ca.crt";

    /// <summary>The first log directory, which also has the metadata.</summary>
    public string Data => LogDirectoryOf(0);

    /// <summary>One on each mounted volume. The release may already have more than a pod that has yet to be replaced.</summary>
    public IEnumerable<string> LogDirectories => Enumerable.Range(1, int.MaxValue).Select(LogDirectoryOf)
        .TakeWhile(static path => Directory.Exists(Path.GetDirectoryName(path)))
        .Prepend(Data);

    /// <summary>Exists once Kubernetes has asked this pod to stop.</summary>
    public string StopRequest => $"{root}/tmp/barnabas-stop-request";

    /// <summary>Exists while this pod claims the next turn to stop.</summary>
    public string StopClaim => $"{root}/tmp/barnabas-stop-claim";

    private string UsersDirectory => $"{root}/etc/barnabas/users";

    private string FirstAuthority => $"{root}/tmp/barnabas-first-ca.crt";

    public static string VolumeName(int index) => index == 0 ? "data" : $"data-{index}";

    /// <summary>A node keeps its password and its certificate's authority until it restarts, whatever happens to the Secrets.</summary>
    public void RememberSecrets(Release release)
    {
        _firstPassword = release.Auth ? PasswordOf(NodeUser) : null;
        if (release.Tls)
        {
            File.WriteAllText(FirstAuthority, ReadAuthority());
        }
    }

    /// <summary>A file with the Secret's authorities, and with those that this pod's node has started with.</summary>
    public string TrustedAuthorities()
    {
        string present = ReadAuthority();
        string first = File.Exists(FirstAuthority) ? File.ReadAllText(FirstAuthority) : present;
        if (first == present)
        {
            return Authority;
        }

        // The node and its hook may both be reading the file.
        string both = $"{root}/tmp/barnabas-ca.crt";
        string next = $"{both}.{Path.GetRandomFileName()}";
        File.WriteAllText(next, $"{first}\n{present}");
        File.Move(next, both, overwrite: true);
        return both;
    }

    public string ReadAuthority() => Read(Authority, "The Secret in tls.secret needs the keys tls.crt, tls.key and ca.crt.");

    public string ReadReleaseText() => Read(ReleaseFile, "This command runs only in the pods of the Helm chart.");

    public Release ReadRelease() => Release.Parse(ReadReleaseText());

    /// <summary>The password of each user, which may be empty. The names with two dots are the kubelet's.</summary>
    public Dictionary<string, string> ReadPasswords() => new DirectoryInfo(UsersDirectory).EnumerateFiles()
        .Where(static file => !file.Name.StartsWith("..", StringComparison.Ordinal))
        .ToDictionary(static file => file.Name, static file => Read(file.FullName, $"The file is {file.FullName}.").TrimEnd('\r', '\n'));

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
            properties["ssl.truststore.location"] = TrustedAuthorities();
        }

        if (release.Auth)
        {
            string password = _firstPassword ?? PasswordOf(NodeUser);
            properties["sasl.mechanism"] = mechanism;
            properties["sasl.jaas.config"] = JaasEntry.Format(mechanism, ("username", NodeUser), ("password", password));
        }

        return properties;
    }

    /// <summary>Below the volume's root, whose lost+found Apache Kafka would refuse.</summary>
    private string LogDirectoryOf(int volume) => $"{root}/var/lib/kafka/{VolumeName(volume)}/logs";

    private static string Read(string path, string advice)
    {
        try
        {
            return TextFile.Read(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{failure.Message} {advice}", failure);
        }
    }
}
