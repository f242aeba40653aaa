using System.Globalization;
using System.Net;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Topics;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary>Finds the registry of a Barnabas broker on this machine, from its settings. Sends no login. Stateless.</summary>
internal static class LocalRegistry
{
    private const int AutomaticPort = 9080;

    /// <summary>Spares the HTTP calls if nobody has registered a schema.</summary>
    public static async Task<ToolRegistry?> FindUsedAsync(Invocation run, IAdminClient admin, bool isRestricted = false)
    {
        // To name a topic without the right to describe it would be logged as a denial. A list leaves such topics out.
        bool isUsed = isRestricted
            ? (await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true }, run.Cancellation).ConfigureAwait(false))
                .Any(static topic => topic.Name == InternalTopic.Schemas)
            : (await admin.DescribeTopicsAsync([InternalTopic.Schemas], null, run.Cancellation).ConfigureAwait(false)).AllSucceeded;
        if (!isUsed)
        {
            return null;
        }

        ToolRegistry? registry = await FindAsync(run, admin).ConfigureAwait(false);
        if (registry is null)
        {
            run.Context.Error.WriteLine("Schemas are ignored, because the address of this cluster's registry is unknown. "
                + $"Add --schema-registry or --raw, or save {ToolRegistry.UrlKey} in the profile.");
        }

        return registry;
    }

    public static async Task<ToolRegistry?> FindAsync(Invocation run, IAdminClient admin)
    {
        var cluster = await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false);
        var options = new DescribeConfigsOptions { Timeout = TimeSpan.FromSeconds(5) };
        foreach (var node in cluster.Nodes.Where(static node => IsLoopback(node.Host)))
        {
            var broker = ConfigResource.Broker(node.Id);
            var settings = (await admin.DescribeConfigsAsync([broker], options, run.Cancellation).ConfigureAwait(false))[broker];
            if (!settings.IsSuccess || UrlOf(settings.Value.Find("barnabas.http.listener")?.Value?.Trim() ?? "") is not { } url)
            {
                continue;
            }

            var http = new HttpRegistry(new RegistrySettings { Urls = url }, run.Context.Time);
            var registry = new ToolRegistry(http) { IsDiscovered = true };

            // Another cluster may have taken the default port first.
            if (await ClusterIdAsync(registry.Client, run.Cancellation).ConfigureAwait(false) is { } id && id == cluster.ClusterId)
            {
                return registry;
            }

            registry.Dispose();
        }

        return null;
    }

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));

    private static string? UrlOf(string listener)
    {
        string address = listener == "auto" ? $":{AutomaticPort}" : listener.Replace("http://", "", StringComparison.Ordinal);
        int colon = address.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture, out ushort port) || port == 0)
        {
            return null;
        }

        string host = address[..colon] is "" or "auto" or "0.0.0.0" or "[::]" ? "127.0.0.1" : address[..colon];
        return IsLoopback(host) ? $"http://{host}:{port}" : null;
    }

    /// <summary>Null if no registry responds without a login.</summary>
    private static async Task<string?> ClusterIdAsync(RegistryClient registry, CancellationToken cancellation)
    {
        try
        {
            return await registry.SendAsync(
                "GET", "/v1/metadata/id", null, static json => (string?)json["scope"]?["clusters"]?["kafka-cluster"], cancellation)
                .ConfigureAwait(false);
        }
        catch (RegistryException)
        {
            return null;
        }
    }
}
