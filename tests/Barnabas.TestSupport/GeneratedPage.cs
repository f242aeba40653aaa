namespace Barnabas.Tests;

/// <summary>A page of the manual with parts that a test derives from the code. Owned by one test.</summary>
public sealed class GeneratedPage(string path)
{
    private readonly string _written = Repository.Read(path);

    /// <summary>The page as it should be.</summary>
    public string Text { get; set; } = Repository.Read(path);

    /// <summary>Replaces what stands between the two markers of a section.</summary>
    /// <exception cref="InvalidDataException">The page lacks a marker.</exception>
    public void Replace(string section, IEnumerable<string> lines)
    {
        string begin = $"<!-- begin generated: {section} -->\n";
        int start = Text.IndexOf(begin, StringComparison.Ordinal);
        int end = Text.IndexOf($"<!-- end generated: {section} -->", StringComparison.Ordinal);
        if (start < 0 || end < start)
        {
            throw new InvalidDataException($"{path} has no markers for the section '{section}'.");
        }

        Text = $"{Text[..start]}{begin}\n{string.Join('\n', lines).Trim('\n')}\n\n{Text[end..]}";
    }

    /// <summary>Returns a cell that people write in a generated table, or an empty string if the row is new.</summary>
    /// <param name="row">The row's first cell.</param>
    /// <param name="column">The cell's position, from 0.</param>
    public string WrittenCell(string row, int column)
    {
        string? line = _written.Split('\n').FirstOrDefault(line => line.StartsWith($"| {row} |", StringComparison.Ordinal));
        return line is null ? "" : line.Split('|')[column + 1].Trim();
    }

    /// <summary>Fails if the file differs from <see cref="Text"/>. With BARNABAS_UPDATE=1, rewrites the file instead.</summary>
    /// <param name="tests">The argument with which <c>test.sh</c> runs the calling test.</param>
    /// <exception cref="InvalidDataException">The file is out of date.</exception>
    public void Check(string tests)
    {
        if (Text == _written)
        {
            return;
        }

        if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
        {
            File.WriteAllText(Path.Combine(Repository.Root, path), Text);
            return;
        }

        string? missing = Text.Split('\n').Except(_written.Split('\n')).FirstOrDefault();
        throw new InvalidDataException(
            $"{path} differs from the code. Rewrite it with: BARNABAS_UPDATE=1 ./test.sh {tests}\n{missing}");
    }
}
