namespace Barnabas.Architecture.Tests.Releases;

/// <summary>
/// The baselines: what the last release promised, as text files beside these tests. They are written anew at each release (CONTRIBUTING.md), so a change that adds something
/// does not touch them.
/// </summary>
internal static class Released
{
    private const string Folder = "tests/Barnabas.Architecture.Tests/Releases";

    /// <summary>For a baseline whose every line is a promise: none may go.</summary>
    public static void CompareLines(string baseline, IReadOnlyCollection<string> today) => Compare(
        baseline,
        string.Concat(today.Order(StringComparer.Ordinal).Select(line => line + "\n")),
        released => released.Split('\n', StringSplitOptions.RemoveEmptyEntries).Except(today).Select(line => $"no longer true: {line}"));

    /// <summary>Fails if today breaks what the baseline promises. With BARNABAS_RELEASE=1 a baseline that holds is then written anew.</summary>
    public static void Compare(string baseline, string today, Func<string, IEnumerable<string>> breaks)
    {
        string path = Path.Combine(Repository.Root, Folder, baseline);
        bool renews = Environment.GetEnvironmentVariable("BARNABAS_RELEASE") == "1";
        if (File.Exists(path))
        {
            string[] broken = [.. breaks(File.ReadAllText(path))];
            Assert.True(broken.Length == 0, $"The last release promised more than this ({Folder}/{baseline}; CONTRIBUTING.md says how to keep it):\n{string.Join('\n', broken)}");
        }
        else
        {
            Assert.True(renews, $"{Folder}/{baseline} is missing. Write it with: BARNABAS_RELEASE=1 ./test.sh Architecture");
        }

        if (renews)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, today);
        }
    }
}
