using System.Collections.Concurrent;

namespace Barnabas.Operations.Surveys;

/// <summary>
/// Remembers the optional parts of pages that a user has been refused. Pages refresh every few seconds, and each refusal is a
/// line in a broker's audit log. Thread-safe.
/// </summary>
internal sealed class RefusalCache(TimeProvider time)
{
    /// <summary>The longest time for which a new permission goes unnoticed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int MaxEntries = 64;

    private readonly ConcurrentDictionary<string, (object Response, long Time)> _refusals = new();

    /// <summary>Makes the call, unless the one with this key has just been refused. Keys must differ between types.</summary>
    public async Task<T> CallAsync<T>(string key, Func<Task<T>> call, Predicate<T> isRefusal)
        where T : notnull
    {
        if (_refusals.TryGetValue(key, out var known) && time.GetElapsedTime(known.Time) < Lifetime)
        {
            return (T)known.Response;
        }

        T response = await call();
        if (isRefusal(response))
        {
            if (_refusals.Count >= MaxEntries)
            {
                Clear();
            }

            _refusals[key] = (response, time.GetTimestamp());
        }

        return response;
    }

    public void Clear() => _refusals.Clear();
}
