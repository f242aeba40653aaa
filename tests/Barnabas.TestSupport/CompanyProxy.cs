using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;

namespace Barnabas.Tests;

/// <summary>
/// The system's proxy for the test that creates it, as if <c>HTTP_PROXY</c> and <c>HTTPS_PROXY</c> named it with a
/// password. It forwards nothing. All other tests have no proxy, whatever the machine's settings are.
/// </summary>
public sealed class CompanyProxy : IDisposable
{
    public const string Password = "proxy-hunter2";

    private static readonly AsyncLocal<Uri?> Current = new();

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<string> _requests = new();

    public CompanyProxy()
    {
        _listener.Start();
        Current.Value = new Uri($"http://ann:{Password}@{_listener.LocalEndpoint}");
        _ = ServeAsync();
    }

    /// <summary>The status and the body of every response.</summary>
    public (int Status, string Body) Response { get; init; } = (503, "<html>The URL could not be retrieved</html>");

    /// <summary>The method and the target of each request.</summary>
    public IReadOnlyCollection<string> Requests => _requests;

    /// <summary>Asserts that the proxy has received a request, and that an error names the proxy without its password.</summary>
    public void AssertIsNamedIn(string error)
    {
        Assert.NotEmpty(_requests);
        Assert.Contains($"the proxy http://{_listener.LocalEndpoint}.", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, error, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        Current.Value = null;
        _listener.Dispose();
    }

#pragma warning disable CA2255 // Every test project loads this assembly before its first test, for InvariantWatch.
    [ModuleInitializer]
#pragma warning restore CA2255
    internal static void ReplaceSystemProxy() => HttpClient.DefaultProxy = new SystemProxyOfTest(Current);

    private async Task ServeAsync()
    {
        while (true)
        {
            _ = RespondAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task RespondAsync(TcpClient client)
    {
        using NetworkStream stream = client.GetStream();
        using var reader = new StreamReader(stream, Encoding.Latin1);
        string[] words = (await reader.ReadLineAsync() ?? "").Split(' ');
        _requests.Enqueue(string.Join(' ', words.Take(2)));
        var (status, body) = Response;
        string head = $"HTTP/1.1 {status} Proxy\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.Latin1.GetBytes(head + body));

        // Closing with unread bytes would reset the connection, and the response might be lost.
        await reader.ReadToEndAsync();
    }
}
