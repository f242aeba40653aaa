namespace Barnabas.Tools.Tests.Kubernetes;

internal static class StateSpace
{
    /// <summary>Every state that some order of steps reaches, found lazily.</summary>
    public static IEnumerable<T> From<T>(T start, Func<T, IEnumerable<T>> steps)
    {
        HashSet<T> seen = [start];
        var open = new Stack<T>([start]);
        while (open.TryPop(out T? state))
        {
            yield return state;
            foreach (T next in steps(state).Where(seen.Add))
            {
                open.Push(next);
            }
        }
    }

    public static string With(this string text, int index, char letter) => $"{text[..index]}{letter}{text[(index + 1)..]}";
}
