using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Notifications;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Offers a new cluster what only its owner can choose: a bucket for its backups, and a receiver for its alerts.</summary>
internal sealed class ProtectionPrompt(CommandContext context)
{
    private const string ChannelName = "alerts";

    public async Task RunAsync(CancellationToken ct)
    {
        await OfferAsync(
            ClusterRisk.LocalBackups,
            "Bucket for backups, as s3://BUCKET/PREFIX",
            ConfigureStorageAsync,
            ct
        );
        await OfferAsync(ClusterRisk.NoAlerts, "URL for alerts: Slack, ntfy or a webhook", AddChannelAsync, ct);
    }

    private static string GetChannelType(string url) =>
        (Uri.TryCreate(url, UriKind.Absolute, out var uri) ? uri.Host : "") switch
        {
            "hooks.slack.com" => ChannelTarget.Slack,
            var host when host.StartsWith("ntfy.", StringComparison.Ordinal) => ChannelTarget.Ntfy,
            _ => ChannelTarget.Webhook,
        };

    private async Task OfferAsync(
        ClusterRisk risk,
        string question,
        Func<string, CancellationToken, Task> apply,
        CancellationToken ct
    )
    {
        while (context.IsInteractive && await AskAsync($"{question} (Enter skips): ", ct) is { } answer)
        {
            try
            {
                await apply(answer, ct);
                return;
            }
            catch (CliException ex)
            {
                context.Printer.WriteWarning(ex.Message);
            }
        }

        context.Printer.WriteNote($"{risk.Message} To change that: {risk.Command}");
    }

    private async Task ConfigureStorageAsync(string url, CancellationToken ct)
    {
        if (!url.StartsWith(S3Address.Scheme, StringComparison.Ordinal))
            url = S3Address.Scheme + url;
        Dictionary<string, string?> answers = [];
        if (context.Environment.Variable("AWS_SECRET_ACCESS_KEY") is null)
        {
            answers["AWS_ENDPOINT_URL_S3"] = await AskAsync("URL of the S3 server (Enter for Amazon): ", ct);
            answers["AWS_REGION"] = await AskAsync("Region (Enter for us-east-1): ", ct);
            answers["AWS_ACCESS_KEY_ID"] = await AskAsync("Access key ID: ", ct);
            answers["AWS_SECRET_ACCESS_KEY"] = (
                await MissingArgumentPrompt.ReadSecretAsync(context, "Secret access key: ", "", ct)
            ).Trim();
        }

        var (location, credentials) = S3Environment.Read(url, endpoint: null, name =>
            answers.GetValueOrDefault(name) ?? context.Environment.Variable(name)
        );
        await context.Api.SendAsync(
            BackupApi.Configure.Bind(new BackupSettingsRequest { S3 = location, Credentials = credentials }),
            ct
        );
        context.Printer.WriteLine($"Backups are uploaded to {url}. Keep the access key: a restore needs it too.");
    }

    private async Task AddChannelAsync(string url, CancellationToken ct)
    {
        var request = NotificationApi.PutChannel.Bind(ChannelName, new AddChannelRequest(GetChannelType(url), url));
        var channel = await context.Api.CallAsync(request, ct);
        context.Printer.WriteLine($"Alerts go to {channel.Host}. Try it: gantry notification test {channel.Name}");
        if (channel.Secret is { } secret)
            context.Printer.WriteLine($"Its messages are signed with the secret {secret}");
    }

    /// <returns>Null for an empty line.</returns>
    private async Task<string?> AskAsync(string question, CancellationToken ct) =>
        (await MissingArgumentPrompt.ReadTextAsync(context, question, "", ct)).Trim() is [_, ..] answer ? answer : null;
}
