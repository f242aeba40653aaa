namespace Barnabas.Client.Outbox.Tables;

/// <summary>The topics whose rows a read may return.</summary>
/// <param name="Except">Topics to leave out.</param>
/// <param name="Only">Null for all others.</param>
internal sealed record RowFilter(string[] Except, string? Only = null);
