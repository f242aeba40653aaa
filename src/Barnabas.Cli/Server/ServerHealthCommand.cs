using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Server;

/// <summary><c>barnabas server health</c>: checks that the configured broker responds, for container health checks.</summary>
internal static class ServerHealthCommand
{
    public static Command Create()
    {
        var arguments = new ServerArguments();
        var command = new Command("health", "Checks that the configured broker responds; the exit code is 0 if it does.\n\nExample:\n  barnabas server health config/server.properties");
        arguments.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(() => arguments.Properties(parsed), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Func<Dictionary<string, string>> read, CancellationToken cancellation)
    {
        try
        {
            string address = AddressOf(read());
            await BrokerProbe.RequireAsync(address, TimeProvider.System, cancellation);
            Console.WriteLine($"A broker answers at {address}.");
            return 0;
        }
        catch (Exception failure) when (failure is ConfigurationException or ToolException)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }

    /// <summary>
    /// The address of the first client listener, as this machine reaches it. The rest of the configuration does not matter: in a container some of it may be
    /// known to the broker's process alone.
    /// </summary>
    internal static string AddressOf(IReadOnlyDictionary<string, string> properties)
    {
        string[] controllers = Split(properties.GetValueOrDefault("controller.listener.names"));
        string listener = Split(properties.GetValueOrDefault("listeners") ?? "PLAINTEXT://:9092").FirstOrDefault(listener => !controllers.Contains(listener.Split("://")[0], StringComparer.OrdinalIgnoreCase))
            ?? throw new ConfigurationException("listeners has no listener for clients.");
        string address = listener[(listener.IndexOf("://", StringComparison.Ordinal) + 3)..];
        string host = address[..Math.Max(0, address.LastIndexOf(':'))];
        return host is "" or "0.0.0.0" or "[::]" ? "localhost" + address[host.Length..] : address;
    }

    private static string[] Split(string? list) => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
