using Barnabas.Threading;

namespace Barnabas.Network.Serving;

/// <summary>
/// The connections beyond the limits, on the listeners that other nodes use. These listeners never stop accepting, because a
/// node would be stuck in the backlog behind the clients. The first request tells the two apart: a node is served, and a
/// client waits for room. If the reserve is full, its oldest client is closed. Thread-safe, with one short lock, which is
/// taken before that of the quotas.
/// </summary>
internal sealed class ConnectionReserve(ConnectionQuotas quotas, Threads threads)
{
    private readonly Lock _gate = new();
    private readonly List<Place> _places = [];

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _places.Count;
            }
        }
    }

    /// <summary>Adds a connection, and returns the one that has to be closed for it, if any.</summary>
    /// <param name="connection">The new connection, which the quotas do not count.</param>
    /// <param name="servesClients">Whether it is served even if it does not come from a node.</param>
    public ServerConnection? Add(ServerConnection connection, bool servesClients)
    {
        lock (_gate)
        {
            Place? displaced = _places.Count < quotas.Reserve.Size ? null : _places.MinBy(static place => place.Rank);
            _places.Add(new Place(connection, servesClients));
            return displaced?.Connection;
        }
    }

    /// <summary>Called with the beginning of the first request. Completes with false if the connection must be closed.</summary>
    public Task<bool> AdmitAsync(ServerConnection connection, ReadOnlySpan<byte> request)
    {
        bool isOfNode = NodeClientIds.IsOfNode(request);
        var turn = new Completion<bool>(threads);
        lock (_gate)
        {
            Place? place = _places.Find(place => place.Connection == connection);
            place?.IsOfNode = isOfNode;
            if (place is null || isOfNode || place.ServesClients)
            {
                return Task.FromResult(place is not null);
            }

            place.Turn = turn;
        }

        AdmitWaiting();
        return turn.Task;
    }

    /// <summary>Hands the waiting clients over to the quotas, oldest first, for as long as there is room.</summary>
    public void AdmitWaiting()
    {
        while (TakeNext(out bool isCounted) is { } turn)
        {
            turn.Complete(isCounted);
        }
    }

    /// <summary>Returns false if the connection is not in the reserve, so that the quotas count it.</summary>
    public bool Remove(ServerConnection connection)
    {
        Completion<bool>? turn;
        lock (_gate)
        {
            int index = _places.FindIndex(place => place.Connection == connection);
            if (index < 0)
            {
                return false;
            }

            turn = _places[index].Turn;
            _places.RemoveAt(index);
        }

        turn?.Complete(false);
        return true;
    }

    private Completion<bool>? TakeNext(out bool isCounted)
    {
        isCounted = false;
        lock (_gate)
        {
            if (_places.Find(static place => place.Turn is not null) is not { Connection.Context: var context } next
                || !quotas.HasRoom(context.Listener))
            {
                return null;
            }

            Completion<bool>? turn = next.Turn;
            next.Turn = null;
            isCounted = quotas.TryAdd(context.Listener, context.RemoteEndPoint, out _);
            if (isCounted)
            {
                _places.Remove(next);
            }

            return turn;
        }
    }

    private sealed class Place(ServerConnection connection, bool servesClients)
    {
        public ServerConnection Connection => connection;

        public bool ServesClients => servesClients;

        public bool IsOfNode { get; set; }

        /// <summary>Not null while a client waits.</summary>
        public Completion<bool>? Turn { get; set; }

        /// <summary>The lowest rank is closed first. A client can imitate a node's id, but not a follower's rights.</summary>
        public int Rank => (IsOfNode ? 1 : 0) + (connection.Context.IsOfFollower == true ? 1 : 0);
    }
}
