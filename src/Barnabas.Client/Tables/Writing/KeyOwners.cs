using Barnabas.Client.Records;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Writing;

/// <summary>Numbers the owners of a table's keys from 1, because a number fits into a row without enlarging it. Thread-safe.</summary>
internal sealed class KeyOwners(string table)
{
    public const int None = 0;

    /// <summary>Claims from the topic are ignored once so many bytes of different ones have arrived.</summary>
    private const int MaxBytes = 4 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<byte[], int> _numbers = new(KeyComparer.Of<byte[]>());
    private readonly List<KeyOwner> _owners = [];
    private long _bytes;

    public KeyOwner this[int number]
    {
        get
        {
            lock (_gate)
            {
                return _owners[number - 1];
            }
        }
    }

    public int NumberOf(KeyOwner owner)
    {
        byte[] claim = owner.ClaimIn(table);
        lock (_gate)
        {
            return _numbers.TryGetValue(claim, out int number) ? number : Add(claim, owner);
        }
    }

    /// <summary>Returns the owner for which a record claims its key, or <see cref="None"/>.</summary>
    public int NumberIn(IReadOnlyList<Header> headers)
    {
        if (headers.Count == 0 || headers.GetBytes(KeyOwner.Header) is not { } claim)
        {
            return None;
        }

        lock (_gate)
        {
            return _numbers.TryGetValue(claim, out int number) ? number
                : _bytes + claim.Length <= MaxBytes && KeyOwner.Parse(claim, table) is { } owner ? Add(claim, owner)
                : None;
        }
    }

    private int Add(byte[] claim, KeyOwner owner)
    {
        _owners.Add(owner);
        _bytes += claim.Length;
        return _numbers[claim] = _owners.Count;
    }
}
