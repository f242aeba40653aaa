using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>The text of one file for <c>barnabas apply</c>. Immutable.</summary>
/// <param name="Path">Names the file in messages.</param>
/// <param name="Text">The file's content.</param>
internal sealed partial record ClusterSource(string Path, string Text)
{
    /// <summary>The folder that was given, and within which the file was found; null if the file itself was given.</summary>
    public string? Folder { get; init; }

    /// <summary>Whether the text comes from a stream, whose path says nothing about its owner.</summary>
    public bool IsUnnamed { get; init; }

    /// <summary>Reads a file, all files of a folder, or standard input for a dash.</summary>
    /// <exception cref="ToolException">Something cannot be read, or the folder has no files.</exception>
    public static ClusterSource[] OfArgument(string path, Stream input)
    {
        if (path == "-")
        {
            const string Name = "standard input";
            return [new ClusterSource(Name, Reading(Name, () => TextOf(input))) { IsUnnamed = true }];
        }

        if (!Directory.Exists(path))
        {
            return [OfFile(path)];
        }

        string[] files = Reading(path, () => FilesIn(path).Order(StringComparer.Ordinal).ToArray());
        if (files.Length == 0)
        {
            throw new ToolException($"The folder {path} has no .yaml, .yml or .json file.");
        }

        return Array.ConvertAll(files, file => OfFile(file) with { Folder = path });
    }

    /// <exception cref="ToolException">The file cannot be read.</exception>
    public static ClusterSource OfFile(string path) => new(path, Reading(path, () => TextFile.Read(path))) { IsUnnamed = StreamPath().IsMatch(path) };

    private static string TextOf(Stream input)
    {
        using var bytes = new MemoryStream();
        input.CopyTo(bytes);
        return TextFile.Decode(bytes.ToArray());
    }

    /// <summary>A subfolder that is unreadable, empty or behind a broken link is an error, because its files would count as deleted.</summary>
    private static IEnumerable<string> FilesIn(string folder)
    {
        foreach (string entry in Directory.EnumerateFileSystemEntries(folder))
        {
            string name = System.IO.Path.GetFileName(entry);
            if (name.StartsWith('.'))
            {
                continue;
            }

            if (Directory.Exists(entry))
            {
                RefuseIfEmpty(entry);
                foreach (string file in FilesIn(entry))
                {
                    yield return file;
                }
            }
            else if (FileName().IsMatch(name))
            {
                yield return entry;
            }
            else if (File.ResolveLinkTarget(entry, returnFinalTarget: true) is { Exists: false } target)
            {
                throw new ToolException($"The link {entry} leads to {target.FullName}, which does not exist. Repair the link, or delete it.");
            }
        }
    }

    /// <summary>Git has no empty folders, except for a submodule that is not checked out.</summary>
    private static void RefuseIfEmpty(string subfolder)
    {
        if (!Directory.EnumerateFileSystemEntries(subfolder).Any())
        {
            throw new ToolException($"The folder {subfolder} is empty. If it is a submodule, check it out. "
                + "If its files were deleted, delete the folder too.");
        }
    }

    private static T Reading<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ToolException($"Cannot read {path}: {failure.Message}", failure);
        }
    }

    /// <summary>Leaves out the JSON Schema that editors need beside the files.</summary>
    [GeneratedRegex(@"(\.ya?ml|(?<!\.schema)\.json)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FileName();

    /// <summary>Standard input, and the pipes of a shell's process substitution.</summary>
    [GeneratedRegex(@"\A/(dev/stdin\z|dev/fd/|proc/[^/]+/fd/)")]
    private static partial Regex StreamPath();
}
