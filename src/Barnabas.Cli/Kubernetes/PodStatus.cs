using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Proxies;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// What a node tells the other pods at <c>/health/pod</c>, even before it has a cluster. Two versions read it during an
/// upgrade, so its fields have to stay.
/// </summary>
internal sealed record PodStatus(int Id, string ClusterId = "")
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Null if the pod has not responded.</summary>
    public bool? HasData { get; init; }

    /// <inheritdoc cref="ForeignSettings.Revision"/>
    public string? Revision { get; init; }

    public long UptimeMs { get; init; }

    public bool IsTerminating { get; init; }

    public bool ClaimsStop { get; init; }

    /// <summary>When the volume's cluster was founded, in ms; 0 if 0.4.0 founded it. Null if the node does not know yet.</summary>
    public long? Founding { get; init; }

    public int? Volumes { get; init; }

    /// <summary>Whether the node has found no pod with a later founding, and goes on to start.</summary>
    public bool IsAdmitted { get; init; }

    /// <summary>Whether the node leads the quorum, or keeps up with a leader.</summary>
    public bool? HasQuorum { get; init; }

    /// <summary>The hash of the release that the pod has mounted.</summary>
    public string? ReleaseHash { get; init; }

    /// <summary>The hash of the release whose declarations the cluster has applied.</summary>
    public string? AppliedHash { get; init; }

    /// <summary>Why the cluster has refused some of those.</summary>
    public string? Mistakes { get; init; }

    /// <summary>The hash of the release to whose size the cluster has been fitted.</summary>
    public string? FinishedHash { get; init; }

    /// <summary>False for a pod that is to stop, whose files the kubelet no longer updates.</summary>
    [JsonIgnore]
    public bool FollowsRelease => ReleaseHash is not null && !IsTerminating;

    /// <summary>Whether DNS has denied the pod's name, or the pod has refused the connection. A timeout says neither.</summary>
    [JsonIgnore]
    public bool IsGone { get; init; }

    /// <summary>Why the pod has not responded or not caught up; null if it has.</summary>
    public string? Error { get; init; }

    /// <summary>Asks over new connections, because the pods' addresses and the trusted authorities change.</summary>
    public static Task<PodStatus[]> AskAsync(Release release, PodFiles files, IEnumerable<int> ids, CancellationToken cancellation) =>
        Task.WhenAll(ids.Select(id => AskAsync(release, files, id, isOwn: false, cancellation)));

    /// <summary>Asks the node of this pod, without DNS.</summary>
    public static Task<PodStatus> AskOwnAsync(Release release, PodFiles files, int id, CancellationToken cancellation) =>
        AskAsync(release, files, id, isOwn: true, cancellation);

    /// <summary>Whether this pod's volume is left from a cluster that the other's has replaced.</summary>
    public bool IsEarlierThan(PodStatus other) => HasData == true && other.HasData == true && Founding < other.Founding;

    public string ToJson() => JsonSerializer.Serialize(this, Release.Json.Default.PodStatus);

    private static async ValueTask<Stream> ConnectToLoopbackAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<PodStatus> AskAsync(Release release, PodFiles files, int id, bool isOwn, CancellationToken cancellation)
    {
        string host = release.HostOf(id);
        string? refusal = null;
        try
        {
            SslClientAuthenticationOptions tls = new();
            if (release.Tls)
            {
                Dictionary<string, string> keys = new() { [TlsSettings.TrustStore] = files.TrustedAuthorities(), [TlsSettings.HostCheck] = "https" };
                var settings = new TlsSettings(keys.GetValueOrDefault, static key => key);
                var client = new TlsClient(settings, identity: null, TlsTrust.Load(settings));
                tls = client.CreateOptions(host, error => refusal = $"its certificate {error}");
            }

            var handler = new ProxyRule(sockets =>
            {
                // No proxy knows the names of pods.
                sockets.UseProxy = false;
                sockets.AllowAutoRedirect = false;
                sockets.ConnectCallback = isOwn ? ConnectToLoopbackAsync : null;
                sockets.SslOptions = tls;
            });
            using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = 64 << 10 };
            var url = new Uri($"{(release.Tls ? "https" : "http")}://{host}:{Release.HttpPort}/health/pod");
            string json = await http.GetStringAsync(url, cancellation).ConfigureAwait(false);
            PodStatus? status = JsonSerializer.Deserialize(json, Release.Json.Default.PodStatus);

            // A cached address may belong to another pod by now.
            return status?.Id == id && status.ClusterId == release.ClusterId
                ? status
                : new PodStatus(id) { Error = "another node responds at its address" };
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException or SettingException or ToolException
            or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            bool isGone = failure.InnerException
                is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.ConnectionRefused };
            return new PodStatus(id) { Error = refusal ?? failure.Message.TrimEnd('.'), IsGone = isGone };
        }
    }
}
