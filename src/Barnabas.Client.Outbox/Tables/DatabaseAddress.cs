using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>Tells databases apart by the parts of a connection string that name one, which leaves out all secrets. Thread-safe.</summary>
internal static class DatabaseAddress
{
    private static readonly string[] Keys =
    [
        "host", "server", "address", "data source", "datasource", "filename", "port", "database", "db", "initial catalog", "search path", "searchpath",
    ];

    /// <summary>Every record asks, and contexts usually share the instance of their string.</summary>
    private static readonly ConditionalWeakTable<string, string> Parsed = [];

    public static string Of(DbContext context)
    {
        string? connection = context.Database.IsRelational() ? context.Database.GetConnectionString() : null;
        string address = Parsed.GetValue(connection ?? "", Parse);
        return context.Model.GetDefaultSchema() is { } schema ? $"{address}/{schema}" : address;
    }

    private static string Parse(string connection)
    {
        try
        {
            var settings = new DbConnectionStringBuilder { ConnectionString = connection };
            return string.Join('/', Keys.Where(settings.ContainsKey).Select(key => settings[key]));
        }
        catch (ArgumentException)
        {
            // A placeholder, or a format of the driver's own. The driver reports it if it is wrong.
            return "";
        }
    }
}
