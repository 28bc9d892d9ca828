using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Hosting;

namespace Gantry.Commands;

/// <summary>The hidden commands with which a worker starts the processes of its ingress.</summary>
internal static class IngressProcessCommands
{
    public static Command CreateKeep()
    {
        var folder = TextOption.Create("--folder", "Directory of the ingress", "DIR");
        var owner = TextOption.Create("--owner", "Data directory of the node", "DIR");
        var http = TextOption.Create("--http", "Address for HTTP", "ADDR:PORT");
        var https = TextOption.Create("--https", "Address for HTTPS", "ADDR:PORT");
        var command = new Command("keep", "Keep the ingress of this node running") { folder, owner, http, https };
        command.Hidden = true;
        command.SetAction(
            (parseResult, ct) =>
                IngressProcessRunner.SuperviseAsync(
                    parseResult.GetValue(folder) ?? "",
                    parseResult.GetValue(owner) ?? "",
                    parseResult.GetValue(http) is { } plain ? ServerOptionsParser.ParseEndpoint("--http", plain) : null,
                    parseResult.GetValue(https) is { } secure
                        ? ServerOptionsParser.ParseEndpoint("--https", secure)
                        : null,
                    ct
                )
        );
        return command;
    }

    public static Command CreateServe()
    {
        var folder = TextOption.Create("--folder", "Directory of the ingress", "DIR");
        var owner = TextOption.Create("--owner", "Data directory of the node", "DIR");
        var http = TextOption.Create("--http", "File descriptor of the HTTP socket", "NUMBER");
        var https = TextOption.Create("--https", "File descriptor of the HTTPS socket", "NUMBER");
        var command = new Command("serve", "Serve requests on inherited sockets") { folder, owner, http, https };
        command.Hidden = true;
        command.SetAction(
            (parseResult, ct) =>
                IngressProcessRunner.ServeAsync(
                    parseResult.GetValue(folder) ?? "",
                    parseResult.GetValue(owner) ?? "",
                    parseResult.GetValue(http),
                    parseResult.GetValue(https),
                    ct
                )
        );
        return command;
    }
}
