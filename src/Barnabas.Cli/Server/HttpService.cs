using System.Runtime.CompilerServices;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.WebConsole;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary>Runs the HTTP port beside a broker. Its assemblies are loaded only if the port is configured.</summary>
internal sealed class HttpService : IAsyncDisposable
{
    private Task<IAsyncDisposable> _opening = null!;
    private volatile KafkaBroker? _broker;
    private string? _address;

    /// <summary>Begins to open the port on another thread, while the broker starts. Returns null if no port is configured.</summary>
    public static HttpService? Begin(BrokerConfiguration configuration, ILoggerFactory logging) =>
        configuration.Value(HttpAddress.Key) is string { Length: > 0 } address ? Open(address, configuration, logging) : null;

    /// <summary>Waits until the port is open, and returns its URL.</summary>
    public async Task<string> AttachAsync(KafkaBroker broker)
    {
        _broker = broker;
        ((ConsoleServer)await _opening).Monitoring.Attach(broker);
        return _address!;
    }

    public async ValueTask DisposeAsync()
    {
        // A failure to open was reported by AttachAsync, unless the broker's own failure came first.
        await Task.WhenAny(_opening);
        if (_opening.IsCompletedSuccessfully)
        {
            await _opening.Result.DisposeAsync();
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static HttpService Open(string text, BrokerConfiguration configuration, ILoggerFactory logging)
    {
        var address = HttpAddress.Parse(text);
        WebFramework.Require();
        var service = new HttpService();
        service._opening = Task.Run<IAsyncDisposable>(async () =>
        {
            var server = await ConsoleServer.StartAsync(address, configuration, () => service._broker, TimeProvider.System, logging);
            service._address = server.Address.ToString();
            return server;
        });
        return service;
    }
}
