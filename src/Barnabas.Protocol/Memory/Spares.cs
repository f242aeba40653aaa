using System.Diagnostics;

namespace Barnabas.Memory;

/// <summary>
/// Keeps a few objects of the most common requests on each thread, so that the next request allocates none. An object has one owner from
/// <see cref="Take"/> until <see cref="Return"/>, which any thread may call. An object that is never returned is ordinary garbage.
/// A debug build poisons each returned object, and fails if the object is changed or returned again. Thread-safe.
/// </summary>
internal static class Spares
{
    /// <summary>The most objects of a type that a thread keeps, and the largest capacity of their lists.</summary>
    public const int MaxKept = 64;

    public const string PoisonText = "(recycled)";
    public const long PoisonNumber = 0x5A5A_5A5A_5A5A_5A5A;

    public static T Take<T>()
        where T : class, IRecyclable, new()
    {
        if (OfThread<T>.Kept is not { } kept || !kept.TryPop(out T? spare))
        {
            spare = new T();
            spare.Reset();
            return spare;
        }

        Cure(spare);
        return spare;
    }

    public static void Return<T>(T used)
        where T : class, IRecyclable
    {
        Check(!used.IsPoisoned, "was returned twice", used);
        used.Reset();
        Poison(used);
        Stack<T> kept = OfThread<T>.Kept ??= [];
        if (kept.Count < MaxKept)
        {
            kept.Push(used);
        }
    }

    /// <summary>Returns the elements of a list, and empties the list.</summary>
    public static void ReturnAll<T>(List<T> used)
        where T : class, IRecyclable
    {
        foreach (T element in used)
        {
            Return(element);
        }

        Empty(used);
    }

    /// <summary>Empties a list, and gives up its array if that is large.</summary>
    public static void Empty<T>(List<T> list)
    {
        list.Clear();
        if (list.Capacity > MaxKept)
        {
            list.Capacity = 0;
        }
    }

    [Conditional("DEBUG")]
    private static void Poison(IRecyclable used) => used.Poison();

    [Conditional("DEBUG")]
    private static void Cure(IRecyclable spare)
    {
        Check(spare.IsPoisoned, "was changed after its return", spare);
        spare.Reset();
    }

    [Conditional("DEBUG")]
    private static void Check(bool isRight, string error, IRecyclable value)
    {
        if (!isRight)
        {
            throw new InvalidOperationException($"A {value.GetType().Name} {error}.");
        }
    }

    private static class OfThread<T>
    {
        [field: ThreadStatic]
        public static Stack<T>? Kept { get; set; }
    }
}
