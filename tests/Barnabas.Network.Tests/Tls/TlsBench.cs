using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Memory;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

/// <summary>The settings of both ends, which work together until a test changes them. The server answers each request with its body and the principal.</summary>
internal sealed class TlsBench
{
    private const int CorrelationEnd = 8;

    public TlsBench()
    {
        Server[TlsSettings.TrustedPem] = Client[TlsSettings.TrustedPem] = Authority.Certificate.ExportCertificatePem();
        Show(Server, Authority.Issue("broker", "localhost", "127.0.0.1"));
    }

    public TestAuthority Authority { get; } = new("CN=ca");

    public Dictionary<string, string> Server { get; } = [];

    public Dictionary<string, string> Client { get; } = new() { [TlsSettings.HostCheck] = "https" };

    public MemoryBudget Memory { get; init; } = MemoryBudget.Unlimited();

    public static TlsSettings Settings(Dictionary<string, string> values) => new(values.GetValueOrDefault, static key => key);

    public static void Show(Dictionary<string, string> end, X509Certificate2 own, X509Certificate2? issuer = null) =>
        end[TlsSettings.KeyPem] = end[TlsSettings.ChainPem] = TestAuthority.PemOf(own) + issuer?.ExportCertificatePem();

    public static async Task<byte[]> AskAsync(KafkaConnection connection, byte[] body)
    {
        using ResponseFrame response = await connection.SendAsync(ScriptedProcessor.Response([.. new byte[CorrelationEnd], .. body])).Bounded();
        return response.Bytes[sizeof(int)..].ToArray();
    }

    public TestServer Start(ClientAuth clientAuth = ClientAuth.None, string rules = "DEFAULT", TimeProvider? time = null)
    {
        TlsSettings settings = Settings(Server);
        var tls = new TlsServer(settings, TlsIdentity.Load(settings)!, TlsTrust.Load(settings), clientAuth, new("rules", rules));
        return new(Memory, new ScriptedProcessor(static request => request.Complete(Answer(request))), time, new() { Tls = _ => tls }, new ListenerEndpoint("SSL", "127.0.0.1", 0, SecurityProtocol.Ssl));
    }

    public Task<KafkaConnection> ConnectAsync(int port, KafkaConnectionOptions? options = null)
    {
        TlsSettings settings = Settings(Client);
        return new TlsDialer(new SocketDialer(TimeProvider.System), () => new(settings, TlsIdentity.Load(settings), TlsTrust.Load(settings)), TimeProvider.System)
            .ConnectAsync("127.0.0.1", port, options ?? new() { ConnectTimeout = Bounds.Patience }, default);
    }

    public async Task<string> PrincipalAsync(TestServer server)
    {
        await using KafkaConnection connection = await ConnectAsync(server.Port);
        return Encoding.UTF8.GetString(await AskAsync(connection, []));
    }

    private static MessageWriter Answer(InboundRequest request) => ScriptedProcessor.Response([.. request.Frame.Span[4..], .. Encoding.UTF8.GetBytes(request.Connection.Principal.Name)]);
}
