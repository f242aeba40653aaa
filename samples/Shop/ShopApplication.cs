using System.Text.Json;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Outbox;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Configuration;
using Shop.Mail;
using Shop.Orders;
using Shop.Payments;

namespace Shop;

/// <summary>Three services in one process. They share only the events, so each could be deployed by itself.</summary>
public static class ShopApplication
{
    public static async Task<WebApplication> CreateAsync(string[] args)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
        if (builder.Configuration["ClientFile"] is { } file)
        {
            var properties = JavaProperties.Parse(await File.ReadAllBytesAsync(file));
            builder.Services.AddKafkaDefaults(new ConfigurationBuilder().AddInMemoryCollection(properties!).Build());
        }

        var team = Team.Of(builder);
        builder.Services.AddSingleton(team);
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddKafkaTopics(new NewTopic(team.Name(Topics.Orders), 3), new NewTopic(team.Name(Topics.Payments), 3));

        builder.Services.AddSingleton(new KafkaOutbox<string, ShopEvent>(valueSerializer: Serializers.Json<ShopEvent>(JsonSerializerOptions.Web)));
        builder.Services.AddHealthChecks().AddKafkaConsumers();
        builder.AddOrders();
        builder.AddPayments();
        builder.AddMail();

        WebApplication app = builder.Build();
        app.MapHealthChecks("/health");
        app.MapOrders();
        app.MapGet("/mails", (MailServer server) => server.Sent);

        // A real service would apply migrations.
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<OrdersDb>().Database.EnsureCreatedAsync();
        await scope.ServiceProvider.GetRequiredService<PaymentsDb>().Database.EnsureCreatedAsync();
        return app;
    }
}
