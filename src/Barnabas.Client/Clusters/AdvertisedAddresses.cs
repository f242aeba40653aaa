using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Explains where an address comes from that the user never typed, and that this client has never reached although a
/// bootstrap address responds. It warns once for each broker. Thread-safe.
/// </summary>
internal sealed class AdvertisedAddresses(ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly HashSet<int> _reached = [];
    private readonly HashSet<int> _reported = [];
    private BrokerNode? _responding;
    private volatile string? _error;

    /// <summary>The last explanation, for as long as nothing but a bootstrap address has been reached.</summary>
    public string? Error => _error;

    public void OnConnected(BrokerNode node)
    {
        lock (_gate)
        {
            if (node.Id < 0)
            {
                _responding = node;
                return;
            }

            _reached.Add(node.Id);
            _error = null;
        }
    }

    /// <summary>Returns the explanation, or null for an ordinary outage.</summary>
    public string? OnFailure(BrokerNode node, string reason)
    {
        string explanation;
        lock (_gate)
        {
            if (node.Host == _responding?.Host && node.Port == _responding.Port)
            {
                _responding = null;
                _error = null;
            }

            if (node.Id < 0 || _responding is not { } bootstrap || _reached.Contains(node.Id))
            {
                return null;
            }

            explanation = $"{bootstrap.Host}:{bootstrap.Port} has responded, but broker {node.Id} advertises {node.Host}:{node.Port}, "
                + $"which cannot be reached from here ({reason.TrimEnd('.')}). If that broker is running, correct its advertised.listeners.";
            _error = _reached.Count == 0 ? explanation : null;
            if (!_reported.Add(node.Id))
            {
                return explanation;
            }
        }

        ClusterLog.AdvertisedAddress(logger, explanation);
        return explanation;
    }
}
