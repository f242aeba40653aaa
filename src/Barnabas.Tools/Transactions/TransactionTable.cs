using System.Globalization;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary>Shows the results of <c>kafka-transactions</c>, whose plain text has the same columns as its tables. Stateless.</summary>
internal static class TransactionTable
{
    public static void Show(Invocation run, Listing listing) => run.Results.Show(
        listing, writer => TabbedTable.Write(writer, [.. listing.Columns.Select(HeaderOf)], [.. listing.Rows.Select(static row => row.Select(TextOf).ToArray())]));

    private static string HeaderOf(string column) => column.Replace(" Minutes", "(min)", StringComparison.Ordinal).Replace(" ", "", StringComparison.Ordinal);

    private static string TextOf(object? cell) => cell switch
    {
        null => "None",
        IEnumerable<string> list => string.Join(',', list),
        _ => string.Create(CultureInfo.InvariantCulture, $"{cell}"),
    };
}
