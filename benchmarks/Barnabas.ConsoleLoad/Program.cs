using Barnabas.ConsoleLoad;

Dictionary<string, Func<string, Task>> measurements = new()
{
    ["start"] = StartCost.MeasureAsync,
    ["first"] = FirstList.MeasureAsync,
    ["lists"] = LargeCluster.MeasureAsync,
    ["search"] = SearchBesideProduce.MeasureAsync,
};
if (args is not [var executable, .. var chosen] || !chosen.All(measurements.ContainsKey))
{
    Console.Error.WriteLine("Measures what the web console costs. Arguments: EXECUTABLE [start] [first] [lists] [search]");
    return 1;
}

foreach (string name in chosen.Length > 0 ? chosen : [.. measurements.Keys])
{
    await measurements[name](Path.GetFullPath(executable));
}

return 0;
