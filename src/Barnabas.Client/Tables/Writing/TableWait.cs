namespace Barnabas.Client.Tables.Writing;

/// <summary>A wait until some tables show every record that was committed before it began. Thread-safe.</summary>
internal sealed class TableWait(IEnumerable<ISharedTable> tables, CancellationToken cancellation)
{
    private readonly (ISharedTable Table, Task Current)[] _waits = [.. tables.Select(table => (table, table.CatchUpAsync(cancellation)))];

    public bool IsOver => Awaited is null;

    /// <summary>One of the tables that are not current yet.</summary>
    public ISharedTable? Awaited => Array.Find(_waits, static wait => !wait.Current.IsCompleted).Table;
}
