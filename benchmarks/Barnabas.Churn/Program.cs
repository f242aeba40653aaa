using Barnabas.Churn;

if (args is not [var servers, var metrics, var duration] || !int.TryParse(duration, out int minutes))
{
    Console.Error.WriteLine("The load of benchmarks/churn.sh. Arguments: HOST:PORT METRICS_URL MINUTES");
    return 1;
}

var load = new ChurnLoad(servers, new Uri(metrics));
return await load.RunAsync(TimeSpan.FromMinutes(minutes)) ? 0 : 1;
