using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Dumping;

/// <summary>
/// Collects the contents of files. It writes them at once as lines like Kafka's tool, or at the end as one JSON document. Problems with the files are
/// reported on standard error at the end and make the exit code 1, unlike Kafka's tool, which returns 0. Owned by one run.
/// </summary>
internal sealed class Dump(Invocation run)
{
    private readonly Listing _listing = new("Contents", "File", "Kind", "Properties");
    private readonly OrderedDictionary<string, List<string>> _problems = [];
    private string _file = "";
    private bool _isFaulty;

    private bool IsJson => run.Results.Form == OutputForm.Json;

    public void Begin(string file)
    {
        _file = file;
        WriteLine($"Dumping {file}");
    }

    /// <summary>Writes a line that does not belong to an entry. JSON leaves it out.</summary>
    public void WriteLine(string line)
    {
        if (!IsJson)
        {
            run.Out.WriteLine(line);
        }
    }

    /// <summary>Adds an entry of a file.</summary>
    /// <param name="kind">The kind of entry, for JSON.</param>
    /// <param name="fields">Its properties.</param>
    /// <param name="prefix">The text before them in a line.</param>
    public void Add(string kind, IReadOnlyCollection<DumpField> fields, string prefix = "")
    {
        if (IsJson)
        {
            _listing.Add(_file, kind, new OrderedDictionary<string, object?>(fields.Select(static field => KeyValuePair.Create(field.Name, field.Value))));
        }
        else
        {
            run.Out.Write(prefix);
            foreach (var (index, field) in fields.Index())
            {
                (field.IsData ? run.Context.Data : run.Out).Write(index == 0 ? $"{field}" : $" {field}");
            }

            run.Out.WriteLine();
        }
    }

    /// <summary>Adds a problem.</summary>
    /// <param name="heading">Printed once, above all problems of this kind.</param>
    /// <param name="line">Describes the problem.</param>
    /// <param name="isError">Whether it affects the exit code.</param>
    public void ReportProblem(string heading, string line, bool isError = true)
    {
        if (!_problems.TryGetValue(heading, out var lines))
        {
            _problems[heading] = lines = [];
        }

        lines.Add(line);
        _isFaulty |= isError;
    }

    /// <summary>Notes a problem that the output already shows.</summary>
    public void MarkFaulty() => _isFaulty = true;

    /// <returns>The exit code.</returns>
    public int Finish()
    {
        if (IsJson)
        {
            run.Results.Show(_listing, static _ => { });
        }

        foreach (var (heading, lines) in _problems)
        {
            run.Context.Error.WriteLine(heading);
            foreach (string line in lines)
            {
                run.Context.Error.WriteLine($"  {line}");
            }
        }

        return _isFaulty ? ToolRunner.Failure : 0;
    }
}
