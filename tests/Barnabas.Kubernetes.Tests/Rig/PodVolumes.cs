using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>The volumes of one pod, as directories.</summary>
internal sealed class PodVolumes(Kubelet kubelet, JsonNode pod)
{
    private readonly JsonNode[] _volumes = pod["spec"]!["volumes"].Items();

    /// <summary>Creates a volume, and returns its directory and whether it is read-only.</summary>
    public async Task<(string Path, bool IsReadOnly)> CreateAsync(string name)
    {
        JsonNode volume = _volumes.Single(candidate => $"{candidate["name"]}" == name);
        string path = PathOf(volume);
        if (volume["persistentVolumeClaim"] is { } source)
        {
            JsonNode? claim = await kubelet.Api.GetAsync(ControlPlane.PathOf($"persistentvolumeclaims/{source["claimName"]}"));
            path = Path.Combine(kubelet.Root, claim!.Uid());
            // As on a new ext4 volume, which only fsGroup opens to the pod.
            string group = $"--group={pod["spec"]!["securityContext"]?["fsGroup"] ?? 0}";
            (await Programs.RunAsync("install", "--directory", group, "--mode=2775", path, $"{path}/lost+found")).Succeeded();
            return (path, false);
        }

        Assert.True((volume["emptyDir"] ?? volume["secret"] ?? volume["configMap"]) is not null, $"Not supported: {volume}");
        (await Programs.RunAsync("install", "--directory", "--mode=777", path)).Succeeded();
        return (path, volume["emptyDir"] is null);
    }

    /// <summary>Updates the Secrets and ConfigMaps. Returns false if one is missing that the pod needs to start.</summary>
    public async Task<bool> RefreshAsync()
    {
        bool isComplete = true;
        foreach (JsonNode volume in _volumes)
        {
            if ((volume["secret"] ?? volume["configMap"]) is not { } source)
            {
                continue;
            }

            string resource = source["secretName"] is { } secret ? $"secrets/{secret}" : $"configmaps/{source["name"]}";
            if (await kubelet.Api.GetAsync(ControlPlane.PathOf(resource)) is { } content)
            {
                await ProjectAsync(content, source["items"].Items(), PathOf(volume));
            }
            else
            {
                isComplete &= (bool?)source["optional"] == true;
            }
        }

        return isComplete;
    }

    /// <summary>Each file is a link through <c>..data</c>, which is swapped to a new directory in one step.</summary>
    private static async Task ProjectAsync(JsonNode content, JsonNode[] selection, string path)
    {
        string version = $"..{content["metadata"]!["resourceVersion"]}";
        string? previous = new FileInfo($"{path}/..data").LinkTarget;
        if (version == previous)
        {
            return;
        }

        DirectoryInfo files = Directory.CreateDirectory($"{path}/{version}");
        bool isSecret = $"{content["kind"]}" == "Secret";
        foreach ((string key, JsonNode? value) in content["data"]?.AsObject() ?? [])
        {
            JsonNode? item = Array.Find(selection, candidate => $"{candidate["key"]}" == key);
            if (item is not null || selection.Length == 0)
            {
                byte[] bytes = isSecret ? Convert.FromBase64String($"{value}") : Encoding.UTF8.GetBytes($"{value}");
                await File.WriteAllBytesAsync($"{files.FullName}/{item?["path"] ?? key}", bytes);
            }
        }

        File.CreateSymbolicLink($"{path}/..data_tmp", version);
        (await Programs.RunAsync("mv", "--no-target-directory", $"{path}/..data_tmp", $"{path}/..data")).Succeeded();
        string[] wanted = [.. files.GetFiles().Select(static file => file.Name)];
        string[] linked = [.. new DirectoryInfo(path).GetFiles().Select(static file => file.Name)];
        foreach (string name in wanted.Except(linked))
        {
            File.CreateSymbolicLink($"{path}/{name}", $"..data/{name}");
        }

        foreach (string name in linked.Except(wanted))
        {
            File.Delete($"{path}/{name}");
        }

        if (previous is not null)
        {
            Directory.Delete($"{path}/{previous}", recursive: true);
        }
    }

    private string PathOf(JsonNode volume) => Path.Combine(kubelet.Root, pod.Uid(), $"{volume["name"]}");
}
