using System.CommandLine;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Projects;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Ingress;

/// <summary><c>gantry certificate …</c></summary>
internal static class CertificateCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("certificate", "Manage the TLS certificates of the ingress").With(
            CreateStore(shared, isNew: true),
            CreateStore(shared, isNew: false),
            CreateLs(shared),
            CreateInspect(shared),
            CreateRm(shared),
            DnsProviderCommands.Create(shared)
        );

    private static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List certificates with their expiry dates and problems")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(IngressApi.ListCertificates, DefineTable, ct));

    private static Command CreateStore(SharedArguments shared, bool isNew)
    {
        var name = CreateCertificateArgument(shared);
        var chain = new Option<string>("--cert")
        {
            Description = "PEM file with the certificate, followed by its intermediate certificates",
            HelpName = "FILE",
            Required = true,
        };
        var key = new Option<string>("--key")
        {
            Description = "PEM file with the private key",
            HelpName = "FILE",
            Required = true,
        };
        var labels = isNew ? LabelOption.Create() : LabelOption.CreateReplacing("certificate");
        var command = isNew
            ? new Command(
                "create",
                "Store a TLS certificate for the ingress. Compose files refer to it with 'tls: NAME'"
            )
            : new Command("update", "Replace a stored TLS certificate, for example after its renewal");
        return command
            .With(name, chain, key, labels, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new PutCertificateRequest(
                    await ReadAsync("certificate", chain),
                    await ReadAsync("key", key)
                )
                {
                    Labels = LabelOption.Parse(context.GetAll(labels)),
                };
                var item = await ChangeEffects.SendAsync(
                    context,
                    IngressApi.PutCertificate.Bind(context.Get(name), request).Expect(isNew),
                    ct
                );
                context.Printer.WriteLine(
                    $"{item.Name} {(context.IsDryRun ? "would be" : "is")} stored for {(item.Hosts.Count == 0 ? "no host name" : string.Join(", ", (IEnumerable<string?>)item.Hosts))}, valid until {item.ValidUntil:yyyy-MM-dd}."
                );
                return ExitCode.Ok;

                async Task<string> ReadAsync(string description, Option<string> file) =>
                    Encoding.UTF8.GetString(
                        await ComposeProjectFileReader.ReadBytesAsync(
                            description,
                            context.Get(file)!,
                            Path.GetFullPath(context.Get(file)!, context.Environment.WorkingDirectory),
                            ct
                        )
                    );
            });
    }

    private static Command CreateInspect(SharedArguments shared)
    {
        var command = new Command("inspect", "Show details of one or more certificates, without their private keys");
        var names = command.Declare(SharedArguments.ToVariadic(CreateCertificateArgument(shared)));
        var pem = command.AddFlag(
            "--pem",
            "Only print the certificate and its intermediate certificates, in PEM format"
        );
        return command
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) => context.Get(pem)
                    ? PerObjectCommandRunner.RunAsync(
                        context,
                        context.Get(names),
                        async name =>
                        {
                            context.Printer.WriteLine(
                                (await context.Api.CallAsync(IngressApi.GetCertificate.Bind(name), ct)).Chain.TrimEnd()
                            );
                            return ExitCode.Ok;
                        },
                        ct
                    )
                    : context.InspectAsync(
                        IngressApi.GetCertificate,
                        IngressApi.ListCertificates,
                        context.Get(names),
                        DefineTable,
                        ct
                    ));
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var names = SharedArguments.ToVariadic(CreateCertificateArgument(shared));
        return new Command("rm", "Remove one or more unused certificates")
            .With(names, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    IngressApi.RemoveCertificate,
                    context.Get(names),
                    name => $"Would remove {name}.",
                    ct
                )
            );
    }

    private static TableDefinition<IngressCertificateItem> DefineTable() =>
        new(
            ApiJsonContext.Default.IngressCertificateItem,
            certificate => certificate.Name,
            certificate => certificate.Name,
            [
                new("NAME", (certificate, _) => certificate.Name),
                new("SOURCE", (certificate, _) => $"{certificate.Source}".ToLowerInvariant()),
                new("ISSUER", (certificate, _) => certificate.Issuer is { } issuer ? new Uri(issuer).Authority : ""),
                new("HOSTS", (certificate, cell) => cell.Truncate(string.Join(", ", certificate.Hosts), 60)),
                new("VALID UNTIL", (certificate, _) =>
                    certificate.ValidUntil is { } until ? $"{until:yyyy-MM-dd}" : ""
                ),
                new("RETRY", (certificate, cell) =>
                    certificate.RetryAt is { } timestamp && timestamp > cell.Now
                        ? $"in {AgeFormatter.Format(timestamp - cell.Now)}".ToLowerInvariant()
                        : ""
                ),
                new("PROBLEM", (certificate, cell) => cell.Truncate(certificate.Problem ?? "", 100)),
            ],
            new Dictionary<string, FilterKeyDefinition<IngressCertificateItem>>
            {
                ["name"] = new(certificate => [certificate.Name]),
                ["host"] = new(certificate => certificate.Hosts),
                ["label"] = new(certificate => LabelFormatter.GetFilterValues(certificate.Labels)),
            }
        );

    private static Argument<string> CreateCertificateArgument(SharedArguments shared) =>
        shared.CreateNameArgument("NAME", "Name of the certificate", new CompletionSource(IngressApi.ListCertificates));
}
