using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Server;
using Barnabas.Network.Serving;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary>
/// A node of a cluster on this machine, with its configuration, data and log in a directory of its own. Immutable; its properties are read again on each
/// access.
/// </summary>
internal sealed class LocalNode
{
    private readonly BrokerConfiguration _configuration;

    /// <exception cref="ToolException">The configuration cannot be used.</exception>
    public LocalNode(string directory)
    {
        DirectoryPath = directory;
        string file = ConfigurationFileOf(directory);
        try
        {
            _configuration = BrokerConfiguration.Load(file);
        }
        catch (ConfigurationException e)
        {
            throw new ToolException(OutputLines.Of($"{file} cannot be used: {e.Message}"), e);
        }

        Process = new(Path.Combine(directory, "node.pid"), file);
    }

    public string DirectoryPath { get; }

    public int Id => _configuration.NodeId;

    /// <summary>The address for clients.</summary>
    public string Address => $"localhost:{Ports[0].ToString(CultureInfo.InvariantCulture)}";

    /// <summary>The ports of the client listener and of the listener for other nodes.</summary>
    public int[] Ports => [.. _configuration.Listeners.OrderBy(listener => _configuration.ControllerListenerNames.Contains(listener.Name)).Select(static listener => listener.Port)];

    public string DataDirectory => _configuration.LogDirs[0];

    public string Log => Path.Combine(DirectoryPath, "node.log");

    public NodeProcess Process { get; }

    /// <summary>The cluster that the data belongs to, or null if there is no data yet.</summary>
    /// <exception cref="ToolException">The data does not belong to a node.</exception>
    public string? ClusterId
    {
        get
        {
            try
            {
                return Directory.Exists(DataDirectory) ? MetaProperties.Read(FileDisk.Instance, DataDirectory)?.ClusterId : null;
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                throw new ToolException($"The data of node {Id} cannot be read: {e.Message}", e);
            }
        }
    }

    public static string ConfigurationFileOf(string directory) => Path.Combine(directory, "server.properties");

    /// <summary>One of the node's ports that another process listens on, or null.</summary>
    public int? TakenPort()
    {
        foreach (int port in Ports)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
                socket.Listen();
            }
            catch (SocketException)
            {
                return port;
            }
        }

        return null;
    }

    /// <summary>One of the node's ports whose local clients the node would take from another process, or null.</summary>
    public int? SharedPort(SharedPorts ports) =>
        Ports.Select(port => ports.Find(IPAddress.Loopback, port)?.Port).FirstOrDefault(static port => port is not null);

    /// <summary>
    /// Starts the node, and waits up to <paramref name="timeout"/> until it serves clients. Log recovery after a crash can take longer. Cancellation ends the
    /// wait, but does not stop the node.
    /// </summary>
    /// <exception cref="ToolException">The node has exited. The message has the reason from its log.</exception>
    public async Task<NodeStart> StartAsync(TimeProvider time, TimeSpan timeout, CancellationToken cancellation)
    {
        using var daemon = Process.Start(Log);
        var state = await daemon.WaitAsync(ServerKind.Broker, timeout, time, cancellation).ConfigureAwait(false);
        return state == DaemonState.Exited
            ? throw new ToolException([$"Node {Id} did not start: {daemon.Failure}", $"Its log is {Log}"])
            : new(this, state == DaemonState.Ready, After(HttpService.IsAt), After(HttpService.IsOff), After(HttpService.RegistryIsAt));

        string? After(string words) => daemon.Lines.FirstOrDefault(line => line.StartsWith(words, StringComparison.Ordinal))?[words.Length..];
    }
}
