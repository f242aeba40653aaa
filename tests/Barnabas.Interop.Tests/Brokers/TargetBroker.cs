using Barnabas.Broker.Configuration;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Interop.Tests.Brokers;

/// <summary>
/// One broker for a test of a client's behaviour, which never kills or restarts it. Ours runs in the test's process, and Apache Kafka in one of its own, both
/// from the same server.properties. Owned by one test or fixture.
/// </summary>
/// <param name="kind">Whose broker.</param>
/// <param name="settings">Keys of server.properties beside (or instead of) those that every <see cref="BrokerProcess"/> gets.</param>
public sealed class TargetBroker(BrokerKind kind, params (string Key, string Value)[] settings) : IAsyncDisposable
{
    private readonly BrokerProcess _process = new(kind, null, settings);
    private readonly LogLines _log = new() { Lowest = LogLevel.Information };
    private KafkaCluster? _embedded;

    /// <summary>Whether our broker, too, runs as the real executable.</summary>
    public bool IsExecutable { get; init; }

    public int Port => _process.Port;

    public int ControllerPort => _process.ControllerPort;

    public string Bootstrap => _process.Bootstrap;

    /// <summary>A temporary directory with the configuration and the data.</summary>
    public string Directory => _process.Directory;

    public string DataDirectory => _process.DataDirectory;

    /// <inheritdoc cref="BrokerProcess.JavaFlags"/>
    public List<string> JavaFlags => _process.JavaFlags;

    /// <summary>What the broker has logged so far.</summary>
    public string Log => IsEmbedded ? _log.ToString() : _process.Log;

    private bool IsEmbedded => kind == BrokerKind.Barnabas && !IsExecutable;

    /// <summary>Changes a key of server.properties before the start.</summary>
    public void Set(string key, string value) => _process.Set(key, value);

    public async Task StartAsync()
    {
        if (!IsEmbedded)
        {
            await _process.StartAsync();
            return;
        }

        var properties = PropertiesReader.ReadFile(_process.WriteConfiguration());
        // Clients should see Kafka's default, not the embedded cluster's.
        properties.TryAdd("log.retention.ms", "");
        _embedded = await KafkaCluster.StartAsync(new KafkaClusterOptions { Configuration = properties, Logging = _log, LogsBrokerDetails = true });
    }

    public async ValueTask DisposeAsync()
    {
        if (_embedded is not null)
        {
            await _embedded.DisposeAsync();
        }

        await _process.DisposeAsync();
        _log.Dispose();
    }
}
