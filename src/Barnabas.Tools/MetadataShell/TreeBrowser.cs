using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.MetadataShell;

/// <summary>The shell's commands on paths, and its working directory. Owned by one run.</summary>
internal sealed class TreeBrowser(ShellNode root, TextWriter output, CancellationToken cancellation)
{
    private const string NoSuchFile = "no such file or directory.";
    private const string CapitalNoSuchFile = "No such file or directory.";

    public string WorkingDirectory { get; private set; } = "/";

    public void ChangeDirectory(string path)
    {
        foreach (var (names, node) in Resolve("cd", path, "no such directory."))
        {
            if (node.IsDirectory)
            {
                WorkingDirectory = "/" + string.Join('/', names);
            }
            else
            {
                output.WriteLine($"cd: {path}: not a directory.");
            }
        }
    }

    public void Cat(string[] paths)
    {
        foreach (string path in paths)
        {
            foreach (var (_, node) in Resolve("cat", path, CapitalNoSuchFile))
            {
                output.WriteDocument(node.Text ?? $"cat: {path}: Is a directory");
            }
        }
    }

    public void Tree(string[] paths)
    {
        foreach (var (_, node) in paths.SelectMany(path => Resolve("tree", path, CapitalNoSuchFile)))
        {
            PrintTree(node, "");
        }
    }

    /// <summary>As in Apache Kafka, each line starts with the path as it was typed, even if that is a pattern.</summary>
    public void Find(string[] paths)
    {
        foreach (string path in OrWorkingDirectory(paths))
        {
            foreach (var (_, node) in Resolve("find", path, NoSuchFile))
            {
                PrintPaths(node, path);
            }
        }
    }

    /// <param name="paths">The files and directories.</param>
    /// <param name="width">The width to fill with columns; 0 for one name per line.</param>
    public void List(string[] paths, int width)
    {
        var found = OrWorkingDirectory(paths).SelectMany(path => Resolve("ls", path, NoSuchFile))
            .Select(static match => (Name: match.Path.LastOrDefault("/"), match.Node)).ToArray();
        string[] files = [.. found.Where(static match => !match.Node.IsDirectory).Select(static match => match.Name)];
        NameColumns.Write(output, files, width);
        string[] gap = files.Length > 0 ? [""] : [];
        foreach (var (name, directory) in found.Where(static match => match.Node.IsDirectory))
        {
            string[] children = [.. directory.Children.Select(static child => child.Key)];
            if (found.Length > 1 && children.Length > 0)
            {
                output.WriteLines([.. gap, $"{name}:"]);
            }

            NameColumns.Write(output, children, width);
            gap = [""];
        }
    }

    private static IEnumerable<string> OrWorkingDirectory(string[] paths) => paths.Where(static path => path.Length > 0).DefaultIfEmpty(".");

    /// <summary>The nodes that a path matches. If there are none, it prints the complaint.</summary>
    private (string[] Path, ShellNode Node)[] Resolve(string command, string path, string complaint)
    {
        var found = Glob.Find(root, path.StartsWith('/') ? path : $"{WorkingDirectory}/{path}").ToArray();
        if (found.Length == 0)
        {
            output.WriteLine($"{command}: {path}: {complaint}");
        }

        return found;
    }

    private void PrintTree(ShellNode node, string indentation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (!node.IsDirectory)
        {
            output.WriteLine(indentation + node.Text);
        }

        foreach (var (name, child) in node.Children)
        {
            output.WriteLine($"{indentation}{name}:");
            PrintTree(child, indentation + "  ");
        }
    }

    private void PrintPaths(ShellNode node, string path)
    {
        cancellation.ThrowIfCancellationRequested();
        output.WriteLine(path);
        foreach (var (name, child) in node.Children)
        {
            PrintPaths(child, path == "/" ? path + name : $"{path}/{name}");
        }
    }
}
