namespace Barnabas.ZooKeeper.Wire;

/// <summary>The rules for paths. Stateless.</summary>
internal static class ZnodePath
{
    public const string Root = "/";

    public static string Parent(string path) => path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : Root;

    public static string Name(string path) => path[(path.LastIndexOf('/') + 1)..];

    public static string Join(string parent, string name) => parent == Root ? Root + name : $"{parent}/{name}";

    /// <summary>Returns what is wrong with a path, in the words of ZooKeeper's shell, or null.</summary>
    public static string? ErrorOf(string path) => path switch
    {
        "" => "Path length must be > 0",
        Root => null,
        [not '/', ..] => "Path must start with / character",
        [.., '/'] => "Path must not end with / character",
        _ => ErrorWithin(path) is { } error ? $"Invalid path string \"{path}\" caused by {error}" : null,
    };

    private static string? ErrorWithin(string path)
    {
        for (int at = 1; at < path.Length; at++)
        {
            string? error = path[at] switch
            {
                '\0' => "null character not allowed",
                '/' when path[at - 1] == '/' => "empty node name specified",
                '.' when path.AsSpan(0, at) is [.., '/'] or [.., '/', '.'] && path.AsSpan(at + 1) is [] or ['/', ..] => "relative paths not allowed",
                < ' ' or (>= '\u007f' and <= '\u009f') or (>= '\ud800' and <= '\uf8ff') or >= '\ufff0' => "invalid character",
                _ => null,
            };
            if (error is not null)
            {
                return $"{error} @{at}";
            }
        }

        return null;
    }
}
