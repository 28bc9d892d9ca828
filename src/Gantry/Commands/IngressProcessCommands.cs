using System.CommandLine;
using Gantry.Roles;

namespace Gantry.Commands;

/// <summary>The hidden commands with which a worker starts the processes of its ingress.</summary>
internal static class IngressProcessCommands
{
    public static Command CreateKeep()
    {
        var folder = ServerAndWorkerOptions.Text("--folder", "Directory of the ingress", "DIR");
        var owner = ServerAndWorkerOptions.Text("--owner", "Data directory of the node", "DIR");
        var http = ServerAndWorkerOptions.Text("--http", "Address for HTTP", "ADDR:PORT");
        var https = ServerAndWorkerOptions.Text("--https", "Address for HTTPS", "ADDR:PORT");
        var command = new Command("keep", "Keep the ingress of this node running") { folder, owner, http, https };
        command.Hidden = true;
        command.SetAction((parsed, ct) => IngressProcessRunner.KeepAsync(
            parsed.GetValue(folder) ?? "",
            parsed.GetValue(owner) ?? "",
            parsed.GetValue(http) is { } plain ? ServerOptionsParser.Endpoint("--http", plain) : null,
            parsed.GetValue(https) is { } secure ? ServerOptionsParser.Endpoint("--https", secure) : null,
            ct));
        return command;
    }

    public static Command CreateServe()
    {
        var folder = ServerAndWorkerOptions.Text("--folder", "Directory of the ingress", "DIR");
        var owner = ServerAndWorkerOptions.Text("--owner", "Data directory of the node", "DIR");
        var http = ServerAndWorkerOptions.Text("--http", "File descriptor of the HTTP socket", "NUMBER");
        var https = ServerAndWorkerOptions.Text("--https", "File descriptor of the HTTPS socket", "NUMBER");
        var command = new Command("serve", "Serve requests on inherited sockets") { folder, owner, http, https };
        command.Hidden = true;
        command.SetAction((parsed, ct) => IngressProcessRunner.ServeAsync(parsed.GetValue(folder) ?? "", parsed.GetValue(owner) ?? "", parsed.GetValue(http), parsed.GetValue(https), ct));
        return command;
    }
}
