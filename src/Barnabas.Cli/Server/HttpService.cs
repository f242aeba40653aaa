using System.Runtime.CompilerServices;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Lifecycle;
using Barnabas.WebConsole;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary>Runs the HTTP port beside a broker. Its assemblies are loaded only if the port is configured.</summary>
internal sealed class HttpService : IAsyncDisposable
{
    /// <summary>
    /// The value of the key, alone or followed by a colon and a port, for a console on loopback that is optional for the broker. The shipped configurations
    /// have it, because a port that the operator did not choose must not stop a start.
    /// </summary>
    public const string Automatic = "auto";

    /// <summary>The prefixes of the line that says whether the console is open.</summary>
    public const string IsAt = "The console is at ", IsOff = "The console is off: ";

    /// <summary>The prefix of the line with the schema registry's URL, which is that of the console.</summary>
    public const string RegistryIsAt = "The schema registry is at ";

    /// <summary>Not 8080, which the application that uses the broker is likely to want.</summary>
    private const int DefaultPort = 9080;

    private readonly bool _isOptional;
    private readonly Task<IAsyncDisposable> _opening;
    private volatile KafkaBroker? _broker;

    private HttpService(string setting, BrokerConfiguration configuration, ILoggerFactory logging)
    {
        _isOptional = IsOptional(setting);

        // Fails before the broker touches its data.
        HttpAddress address = AddressOf(setting);
        _opening = Task.Run(() =>
        {
            if (_isOptional)
            {
                address = address with { Host = "127.0.0.1", IsDefault = true };
                WebFramework.Require();
            }

            return OpenAsync(address, configuration, logging);
        });
    }

    /// <summary>Begins to open the port on another thread, while the broker starts. Returns null if no port is configured.</summary>
    public static HttpService? Begin(BrokerConfiguration configuration, ILoggerFactory logging) =>
        SettingOf(configuration) is { } setting ? new(setting, configuration, logging) : null;

    /// <summary>Refuses what a start refuses before it binds the port.</summary>
    public static void Check(BrokerConfiguration configuration, ILoggerFactory logging)
    {
        if (SettingOf(configuration) is { } setting && AddressOf(setting).HasTls)
        {
            _ = new HttpsCertificate(configuration, TimeProvider.System, logging.CreateLogger<HttpsCertificate>());
        }
    }

    /// <summary>Waits until the port is open, and returns the lines with its URL, or the reason why an optional console is off.</summary>
    /// <exception cref="BrokerStartException">A port that the operator chose cannot be opened.</exception>
    public async Task<string> AttachAsync(KafkaBroker broker)
    {
        _broker = broker;
        try
        {
            string url = Attach(await _opening, broker);
            return broker.Schemas.IsEnabled ? $"{IsAt}{url}{Environment.NewLine}{RegistryIsAt}{url}" : IsAt + url;
        }
        catch (BrokerStartException failure) when (_isOptional)
        {
            return IsOff + failure.Message;
        }
    }

    /// <summary>Waits until the port is open, and serves the status of a pod there.</summary>
    public async Task PublishAsync(Func<string?, string> status) => Publish(await _opening, status);

    public async ValueTask DisposeAsync()
    {
        // A failure to open was reported by AttachAsync, unless the broker's own failure came first.
        await Task.WhenAny(_opening);
        if (_opening.IsCompletedSuccessfully)
        {
            await _opening.Result.DisposeAsync();
        }
    }

    private static string? SettingOf(BrokerConfiguration configuration) =>
        configuration.Get(ListenersConfigs.HttpListener) is { Length: > 0 } setting ? setting.Trim() : null;

    private static bool IsOptional(string setting) => setting.Split(':')[0] == Automatic;

    private static HttpAddress AddressOf(string setting)
    {
        var address = HttpAddress.Parse(setting == Automatic ? $"{Automatic}:{DefaultPort}" : setting);
        if (!IsOptional(setting))
        {
            WebFramework.Require();
        }

        return address;
    }

    // These mention types that need ASP.NET Core, so they must not be compiled before it is found.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static string Attach(IAsyncDisposable opened, KafkaBroker broker)
    {
        var server = (ConsoleServer)opened;
        server.Monitoring.Attach(broker);
        return server.Address.ToString();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Publish(IAsyncDisposable opened, Func<string?, string> status) =>
        ((ConsoleServer)opened).Monitoring.PodStatus = status;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task<IAsyncDisposable> OpenAsync(HttpAddress address, BrokerConfiguration configuration, ILoggerFactory logging) =>
        await ConsoleServer.StartAsync(address, configuration, () => _broker, TimeProvider.System, logging);
}
