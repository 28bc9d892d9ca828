using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Interpolation;
using Gantry.Model.Api;
using Gantry.Model.Certificates;

namespace Gantry.Cli.Commands.Apps.Ingress;

/// <summary><c>gantry certificate dns …</c></summary>
internal static class DnsProviderCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command(
            "dns",
            "Get certificates by the DNS challenge: for wildcards, and for clusters that the internet cannot reach"
        ).With(
            CreateAdd(shared),
            SharedArguments
                .CreateListCommand("List the domains that use the DNS challenge")
                .WithListOptions(shared, canWatch: true, canTruncate: false)
                .WithAction(shared, (context, ct) => context.ListAsync(IngressApi.ListDnsProviders, DefineTable, ct)),
            CreateRm(shared)
        );

    private static Command CreateAdd(SharedArguments shared)
    {
        var command = new Command("add", "Use the DNS challenge for a domain, or replace its settings");
        var domain = command.AddArgument("DOMAIN", "The domain. It includes all names below it");
        var provider = command.Declare(
            new Option<string>("--provider")
            {
                Description = "lego's code for your DNS service, such as rfc2136, route53 or cloudflare",
                HelpName = "NAME",
                Required = true,
            }
        );
        var file = command.AddText(
            "--env-file",
            "FILE",
            "File with the variables that lego documents for the provider; - reads standard input"
        );
        var resolvers = command.AddTexts(
            "--resolver",
            "HOST[:PORT]",
            "DNS server that sees the public zone; can be repeated (default: those of the manager)"
        );
        var delay = command.AddText(
            "--delay",
            "DURATION",
            "Wait this long instead of checking that the record is published"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var settings = new DnsProviderSettings(
                    context.Get(provider)!,
                    context.GetAll(resolvers),
                    context.Get(delay) is { } text ? TimeOptionParser.Parse(delay.Name, text) : null
                );
                var content = context.Get(file) is { } path ? await InputFile.ReadTextAsync(context, path, ct) : "";
                var variables = DotenvParser.Parse(context.Get(file) ?? "", content, context.Environment.Variable);
                if (variables.Problems.Count > 0)
                    throw new CliException(
                        ExitCode.Validation,
                        "Cannot parse the env file.",
                        "Write each line as NAME=value."
                    )
                    {
                        Details = [.. variables.Problems.Select(problem => $"{problem}")],
                    };
                var item = await context.ChangeAsync(
                    IngressApi.PutDnsProvider.Bind(context.Get(domain), new(settings, variables.Values)),
                    ct
                );
                context.Printer.WriteLine(
                    $"Certificates for {item.Domain} and the names below it {(context.IsDryRun ? "would use" : "use")} the DNS challenge."
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var domains = SharedArguments.ToVariadic(
            shared.CreateNameArgument(
                "DOMAIN",
                "The domain",
                new CompletionSource(IngressApi.ListDnsProviders, "domain")
            )
        );
        return new Command("rm", "Stop using the DNS challenge for one or more domains, and delete the credentials")
            .With(domains, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    IngressApi.RemoveDnsProvider,
                    context.Get(domains),
                    domain => $"Would remove {domain}.",
                    ct
                )
            );
    }

    private static TableDefinition<DnsProviderItem> DefineTable() =>
        new(
            ApiJsonContext.Default.DnsProviderItem,
            item => item.Domain,
            item => item.Domain,
            [
                new("DOMAIN", (item, _) => item.Domain),
                new("PROVIDER", (item, _) => item.Settings.Provider),
                new("RESOLVERS", (item, _) => string.Join(", ", item.Settings.Resolvers ?? [])),
                new("DELAY", (item, _) => item.Settings.Delay is { } delay ? AgeFormatter.FormatShort(delay) : ""),
            ],
            new Dictionary<string, FilterKeyDefinition<DnsProviderItem>> { ["domain"] = new(item => [item.Domain]) }
        );
}
