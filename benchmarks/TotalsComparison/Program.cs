using System.Globalization;
using Barnabas.TotalsComparison;

// benchmarks/totals.sh calls "compare", which starts this program again for each service that it measures.
switch (args)
{
    case ["compare", var servers, var records, var rounds, .. var keys]:
        await new Comparison(servers, Number(records), Number(rounds)).RunAsync([.. keys.Select(Number)]);
        return 0;
    case ["serve", var side, var servers, var input, var group]:
        await Side.All.Single(one => one.Name == side).RunAsync(new Job(servers, input, group));
        return 0;
    default:
        Console.Error.WriteLine("Run benchmarks/totals.sh instead.");
        return 2;
}

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
