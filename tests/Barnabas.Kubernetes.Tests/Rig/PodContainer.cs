using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>Builds the files and the environment that a pod's container sees.</summary>
internal static class PodContainer
{
    public static string DotNet { get; } = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());

    public static async Task<Container> CreateAsync(Kubelet kubelet, JsonNode pod, NetworkNamespace network, PodVolumes volumes)
    {
        JsonNode spec = Assert.Single(pod["spec"]!["containers"].Items());
        Assert.Null(pod["spec"]!["initContainers"]);
        JsonNode security = pod["spec"]!["securityContext"]!;
        // The defaults are those of the image.
        var container = new Container(
            network, pod.Name(), (long?)security["runAsUser"] ?? 1654, (long?)(security["fsGroup"] ?? security["runAsGroup"]) ?? 1654);
        string[] system = ["/usr", "/bin", "/lib", "/lib64", "/etc/ssl", "/etc/ld.so.cache", DotNet];
        foreach (string path in system.Where(Path.Exists))
        {
            container.Mount(path, path);
        }

        container.Mount($"{kubelet.Root}/libs", "/opt/kafka/libs");
        container.Mount($"{kubelet.Root}/names", "/run/names");
        foreach (string file in (string[])["hosts", "host.conf", "nsswitch.conf"])
        {
            container.Mounts.AddRange(["--symlink", $"/run/names/{file}", $"/etc/{file}"]);
        }

        foreach (JsonNode mount in spec["volumeMounts"].Items())
        {
            Assert.Null(mount["subPath"]);
            (string path, bool isReadOnly) = await volumes.CreateAsync($"{mount["name"]}");
            container.Mount(path, $"{mount["mountPath"]}", isReadOnly || (bool?)mount["readOnly"] == true);
        }

        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            // The runtime settings with which test.sh saves CPU.
            if ($"{variable.Key}".StartsWith("DOTNET_", StringComparison.Ordinal))
            {
                container.Variables[$"{variable.Key}"] = $"{variable.Value}";
            }
        }

        container.Variables["DOTNET_ROOT"] = DotNet;
        container.Variables["PATH"] = "/usr/bin:/bin";
        foreach (JsonNode variable in spec["env"].Items())
        {
            container.Variables[$"{variable["name"]}"] = variable["valueFrom"] is { } from ? FieldOf(pod, from) : $"{variable["value"]}";
        }

        return container;
    }

    /// <summary>The downward API: <c>metadata.name</c>, <c>metadata.labels['key']</c> and the like.</summary>
    private static string FieldOf(JsonNode pod, JsonNode source) => $"{source["fieldRef"]?["fieldPath"]}".Split('.', 2) switch
    {
        ["metadata", var field] when field.Split('\'') is [var map, var key, "]"] => $"{pod["metadata"]![map[..^1]]?[key]}",
        [var part and ("metadata" or "spec"), var field] => $"{pod[part]![field]}",
        _ => throw new NotSupportedException($"Not supported: {source}"),
    };
}
