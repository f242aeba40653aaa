namespace Barnabas.Client.Tables.Writing;

/// <summary>A wait until some tables show every record that was committed before it began. Thread-safe.</summary>
internal sealed class TableWait(IEnumerable<ITableUse> uses, CancellationToken cancellation)
{
    private readonly (ITableUse Use, Task Current)[] _waits = [.. uses.Select(use => (use, use.Table.CatchUpAsync(cancellation)))];

    public bool IsOver => Awaited is null;

    /// <summary>One of the tables that are not current yet.</summary>
    public ISharedTable? Awaited => Array.Find(_waits, static wait => !wait.Current.IsCompleted && !wait.Use.TrySkipWait()).Use?.Table;
}
