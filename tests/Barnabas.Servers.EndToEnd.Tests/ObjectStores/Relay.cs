using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

/// <summary>
/// Stands between a client and a server on 127.0.0.1. A request takes effect even if its response is replaced or lost, unless it is
/// intercepted.
/// </summary>
internal sealed class Relay : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _replacements = new();
    private readonly TaskCompletionSource _intercepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _accepting;

    public Relay(int serverPort)
    {
        _listener.Start();
        _accepting = AcceptAsync(serverPort);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>How many of the replacements have not been used yet.</summary>
    public int Pending => _replacements.Count;

    /// <summary>How long after its headers an XML body arrives. On loopback both would come together.</summary>
    public TimeSpan XmlLatency { get; init; }

    /// <summary>Gets the head of each request. If it returns a response, the server never sees that request.</summary>
    public Func<string, string?> Intercept { get; set; } = static _ => null;

    /// <summary>Gets the head of each request, which reaches the server when the task has ended.</summary>
    public Func<string, Task> Hold { get; set; } = static _ => Task.CompletedTask;

    /// <summary>How many connections the client has opened.</summary>
    public int Connections { get; private set; }

    public Task Intercepted => _intercepted.Task;

    /// <summary>Each of the <paramref name="headers"/> ends with a line break.</summary>
    public static string Response(int status, string body, string headers = "", int? length = null) =>
        $"HTTP/1.1 {status} Replaced\r\n{headers}Content-Length: {length ?? body.Length}\r\nConnection: close\r\n\r\n{body}";

    /// <summary>An error in the form of both S3 and Azure.</summary>
    public static string Refusal(int status, string code, string message = "Refused.", string headers = "") => Response(
        status,
        $"<Error><Code>{code}</Code><Message>{WebUtility.HtmlEncode(message)}</Message></Error>",
        $"Content-Type: application/xml\r\nx-ms-error-code: {code}\r\n{headers}");

    public void LoseNext() => _replacements.Enqueue("");

    public void ReplaceNext(int status, string body, string headers = "", int? length = null) =>
        _replacements.Enqueue(Response(status, body, headers, length));

    public void RefuseNext(int status, string code, string headers = "") => _replacements.Enqueue(Refusal(status, code, headers: headers));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
    }

    private async Task AcceptAsync(int serverPort)
    {
        List<Task> connections = [];
        try
        {
            while (true)
            {
                connections.Add(RelayAsync(await _listener.AcceptTcpClientAsync(_stop.Token), serverPort));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RelayAsync(TcpClient accepted, int serverPort)
    {
        using TcpClient client = accepted;
        Connections++;
        client.NoDelay = true;
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, serverPort, _stop.Token);
        await Task.WhenAny(ForwardAsync(client.GetStream(), server.GetStream()), RespondAsync(server.GetStream(), client.GetStream()));
    }

    private async Task ForwardAsync(NetworkStream client, NetworkStream server)
    {
        byte[] buffer = new byte[64 << 10];
        while (await client.ReadAsync(buffer, _stop.Token) is > 0 and int read)
        {
            bool beginsRequest = buffer.AsSpan(0, read).IndexOf(" HTTP/1.1\r\n"u8) > 0;
            if (beginsRequest && Intercept(Encoding.ASCII.GetString(buffer, 0, read)) is { } response)
            {
                _intercepted.TrySetResult();
                await client.WriteAsync(Encoding.ASCII.GetBytes(response), _stop.Token);
                await client.CopyToAsync(Stream.Null, _stop.Token);
                return;
            }

            if (beginsRequest)
            {
                await Hold(Encoding.ASCII.GetString(buffer, 0, read)).WaitAsync(_stop.Token);
            }

            await server.WriteAsync(buffer.AsMemory(0, read), _stop.Token);
        }
    }

    private async Task RespondAsync(NetworkStream server, NetworkStream client)
    {
        byte[] buffer = new byte[64 << 10];
        while (await server.ReadAsync(buffer, _stop.Token) is > 0 and int read)
        {
            bool beginsResponse = buffer.AsSpan().StartsWith("HTTP/1.1 "u8) && !buffer.AsSpan().StartsWith("HTTP/1.1 100"u8);
            if (beginsResponse && _replacements.TryDequeue(out string? replacement))
            {
                await client.WriteAsync(Encoding.ASCII.GetBytes(replacement), _stop.Token);
                return;
            }

            int xml = Math.Max(0, buffer.AsSpan(0, read).IndexOf("<?xml"u8));
            if (xml > 0)
            {
                await client.WriteAsync(buffer.AsMemory(0, xml), _stop.Token);
                await Task.Delay(XmlLatency, _stop.Token);
            }

            await client.WriteAsync(buffer.AsMemory(xml..read), _stop.Token);
        }
    }
}
