using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Changes;

/// <summary>The errors of a response by what they are about, because its order may differ from the request's.</summary>
internal sealed class Outcomes<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, ErrorCode> _errors = [];

    public Outcomes(IEnumerable<(TKey Key, ErrorCode Error)> results)
    {
        foreach (var (key, error) in results)
        {
            // A refused duplicate must not hide a change.
            if (!_errors.TryAdd(key, error) && error == ErrorCode.None)
            {
                _errors[key] = error;
            }
        }
    }

    public ErrorCode this[TKey key] => _errors.GetValueOrDefault(key, ErrorCode.InvalidRequest);
}
