using System.Text.Json;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;

namespace Barnabas.Tools.Kubernetes;

/// <summary>
/// What a node tells the other pods at <c>/health/pod</c>, even before it has a cluster. Two versions read it during an
/// upgrade, so its fields have to stay.
/// </summary>
internal sealed record PodStatus(int Id, string ClusterId = "")
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Null if the pod has not responded.</summary>
    public bool? HasData { get; init; }

    public string? Revision { get; init; }

    public long UptimeMs { get; init; }

    public bool IsTerminating { get; init; }

    public bool ClaimsStop { get; init; }

    /// <summary>Why the pod has not responded or not caught up; null if it has.</summary>
    public string? Error { get; init; }

    /// <summary>Asks over new connections, because the pods' addresses and the trusted authorities change.</summary>
    public static Task<PodStatus[]> AskAsync(Release release, PodFiles files, IEnumerable<int> ids, CancellationToken cancellation) =>
        Task.WhenAll(ids.Select(id => AskAsync(release, files, id, cancellation)));

    public string ToJson() => JsonSerializer.Serialize(this, Release.Json.Default.PodStatus);

    private static async Task<PodStatus> AskAsync(Release release, PodFiles files, int id, CancellationToken cancellation)
    {
        string host = release.HostOf(id);
        string? refusal = null;
        try
        {
            var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
            using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = 64 << 10 };
            if (release.Tls)
            {
                Dictionary<string, string> keys = new() { [TlsSettings.TrustStore] = files.Authority, [TlsSettings.HostCheck] = "https" };
                var settings = new TlsSettings(keys.GetValueOrDefault, static key => key);
                var client = new TlsClient(settings, identity: null, TlsTrust.Load(settings));
                handler.SslOptions = client.CreateOptions(host, error => refusal = $"its certificate {error}");
            }

            var url = new Uri($"{(release.Tls ? "https" : "http")}://{host}:{Release.HttpPort}/health/pod");
            string json = await http.GetStringAsync(url, cancellation).ConfigureAwait(false);
            PodStatus? status = JsonSerializer.Deserialize(json, Release.Json.Default.PodStatus);

            // A cached address may belong to another pod by now.
            return status?.Id == id && status.ClusterId == release.ClusterId
                ? status
                : new PodStatus(id) { Error = "another node responds at its address" };
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException or SettingException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return new PodStatus(id) { Error = refusal ?? failure.Message.TrimEnd('.') };
        }
    }
}
