using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Testing.Security;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>etcd, the API server, the controller manager and the scheduler, on the loopback of a private network.</summary>
internal sealed class ControlPlane(NetworkNamespace network, string directory, string logs) : IAsyncDisposable
{
    private const string Address = "https://127.0.0.1:6443";

    /// <summary>Without those of nodes, which would expect heartbeats.</summary>
    private const string Controllers = "statefulset,deployment,replicaset,resourcequota,job,ttl-after-finished,garbagecollector,endpointslice,disruption,"
        + "serviceaccount,persistentvolume-binder,pvc-protection,pv-protection";

    private readonly string _token = RandomNumberGenerator.GetHexString(32);
    private readonly HttpClient _http = HttpIn(network);
    private readonly Stack<Daemon> _servers = [];

    public string Kubeconfig => Path.Combine(directory, "kubeconfig");

    /// <summary>Like the kubelet's probes, the client checks no certificates.</summary>
    public static HttpClient HttpIn(NetworkNamespace network) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = { RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null },
        ConnectCallback = async (context, cancellation) =>
        {
            TcpClient client = network.NewClient();
            try
            {
                await client.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, cancellation);
                return client.GetStream();
            }
            catch
            {
                client.Dispose();
                throw;
            }
        },
    });

    public async Task StartAsync()
    {
        var authority = new TestAuthority();
        string identity = Write("server.pem", TestAuthority.PemOf(authority.Issue("kubernetes", "127.0.0.1")));
        string trust = Write("ca.pem", authority.Certificate.ExportCertificatePem());
        Write("kubeconfig", $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "{{Address}}", certificate-authority: "{{trust}}" } }]
            users: [{ name: test, user: { token: "{{_token}}" } }]
            contexts: [{ name: test, context: { cluster: test, user: test, namespace: {{TestCluster.Namespace}} } }]
            current-context: test
            """);
        _http.DefaultRequestHeaders.Add("Authorization", $"Bearer {_token}");

        Start("etcd", $"--data-dir={directory}/etcd", "--unsafe-no-fsync", "--log-level=warn");
        Start(
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            "--advertise-address=10.76.0.1",
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.96.0.0/24",
            $"--tls-cert-file={identity}",
            $"--tls-private-key-file={identity}",
            $"--token-auth-file={Write("tokens", $"{_token},test,test,system:masters")}",
            "--authorization-mode=RBAC",
            $"--service-account-issuer={Address}",
            $"--service-account-key-file={identity}",
            $"--service-account-signing-key-file={identity}",
            "--disable-admission-plugins=TaintNodesByCondition");
        await Poll.UntilAsync("the API server is ready", TestCluster.Bound, IsReadyAsync, 500);

        string[] common = [$"--kubeconfig={Kubeconfig}", "--leader-elect=false", "--secure-port=0"];
        Start("kube-controller-manager", [.. common, $"--controllers={Controllers}", "--pvclaimbinder-sync-period=1s"]);
        Start("kube-scheduler", common);
    }

    /// <summary>The path of a core resource in the test's namespace, such as <c>pods/kafka-node-0</c>.</summary>
    public static string PathOf(string resource) => $"/api/v1/namespaces/{TestCluster.Namespace}/{resource}";

    public Task<JsonNode?> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public async Task<JsonNode[]> ListAsync(string path) => (await GetAsync(path))!["items"].Items();

    /// <summary>Returns null if the object is gone, was replaced, or already exists.</summary>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, object? body)
    {
        using var request = new HttpRequestMessage(method, Address + path);
        if (body is not null)
        {
            string type = method == HttpMethod.Patch ? "application/strategic-merge-patch+json" : "application/json";
            request.Content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, type);
        }

        using HttpResponseMessage response = await _http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        if (response.IsSuccessStatusCode)
        {
            return JsonNode.Parse(text);
        }

        return response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict || text.Contains("metadata.uid")
            ? null
            : throw new InvalidOperationException($"{method} {path} failed: {text}");
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        foreach (Daemon server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    private async Task<bool> IsReadyAsync()
    {
        Assert.False(_servers.Any(static server => server.Exited.IsCompleted), $"A server has exited: see {logs}.");
        try
        {
            return await _http.GetStringAsync($"{Address}/readyz") == "ok";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private void Start(string server, params string[] flags) =>
        _servers.Push(new Daemon(Path.Combine(logs, $"{server}.log"), network.Enter([Programs.PathOf(server), .. flags])));

    private string Write(string name, string text)
    {
        string path = Path.Combine(directory, name);
        File.WriteAllText(path, text);
        return path;
    }
}
