using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>The databases that an application has listed for a context, whose type is the service key. Immutable.</summary>
internal sealed record DatabaseList(string[] Names, Action<IServiceProvider, string> Select)
{
    public static OutboxDatabase[] Of(IServiceProvider services, Type context)
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        DatabaseList[] lists = [.. services.GetKeyedServices<DatabaseList>(context)];
        var listed = from list in lists
                     from name in list.Names
                     select new OutboxDatabase(scopes, context) { Tenant = (name, list.Select) };
        return lists.Length == 0 ? [new OutboxDatabase(scopes, context)] : [.. listed.DistinctBy(static database => database.Name)];
    }
}
