using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Clusters;

/// <summary>Caches which broker coordinates each group and transactional id. Thread-safe.</summary>
internal sealed class CoordinatorCache
{
    public const short FirstVersionOfMany = 4;

    private readonly Dictionary<(CoordinatorType Type, string Key), int> _coordinators = [];
    private readonly Lock _gate = new();

    /// <summary>Returns the broker's id; null if it is not cached, or not in the view.</summary>
    public int? Find(CoordinatorType type, string key, ClusterView view)
    {
        lock (_gate)
        {
            return _coordinators.TryGetValue((type, key), out int known) && view.Brokers.ContainsKey(known) ? known : null;
        }
    }

    public void Remember(CoordinatorType type, string key, int node)
    {
        lock (_gate)
        {
            _coordinators[(type, key)] = node;
        }
    }

    public void Forget(CoordinatorType type, string key)
    {
        lock (_gate)
        {
            _coordinators.Remove((type, key));
        }
    }

    public static FindCoordinatorRequest RequestFor(CoordinatorType type, string key, short version) => version >= FirstVersionOfMany
        ? new() { KeyType = (sbyte)type, CoordinatorKeys = [key] }
        : new() { KeyType = (sbyte)type, Key = key };

    /// <summary>Returns the broker's id from the response to a request for one key.</summary>
    /// <exception cref="KafkaException">The broker's error, for example COORDINATOR_NOT_AVAILABLE.</exception>
    public static int Read(FindCoordinatorResponse response, short version, string key)
    {
        var (error, message, node) = version >= FirstVersionOfMany && response.Coordinators is [var only, ..]
            ? (only.ErrorCode, only.ErrorMessage, only.NodeId)
            : (response.ErrorCode, response.ErrorMessage, response.NodeId);
        return error == ErrorCode.None ? node : throw new KafkaException(error, error is ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed
            ? $"{key}: {error.Facts.Message}"
            : string.IsNullOrEmpty(message) ? null : message);
    }
}
