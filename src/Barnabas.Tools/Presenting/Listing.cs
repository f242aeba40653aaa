namespace Barnabas.Tools.Presenting;

/// <summary>
/// Rows with the same columns, shown as a table or as a JSON array of objects. A cell is text, a number, a boolean, null, a list of these, or another listing,
/// which JSON nests and a terminal shows below the table.
/// </summary>
/// <param name="title">The title above the table.</param>
/// <param name="columns">The names of the properties in readable form. JSON has them in camel case.</param>
internal sealed class Listing(string title, params string[] columns)
{
    private readonly List<object?[]> _rows = [];

    public string Title { get; } = title;

    public IReadOnlyList<string> Columns { get; } = columns;

    public IReadOnlyList<object?[]> Rows => _rows;

    /// <summary>The columns that a narrow terminal may leave out, the least useful first. If not null, each row keeps to one line.</summary>
    public string[]? Minor { get; init; }

    /// <summary>The column whose sum people see below the rows.</summary>
    public string? Summed { get; init; }

    public Listing Add(params object?[] cells)
    {
        if (cells.Length != Columns.Count)
        {
            throw new ArgumentException($"{cells.Length} cells for {Columns.Count} columns of '{Title}'.", nameof(cells));
        }

        _rows.Add(cells);
        return this;
    }
}
