using Gantry.Web;
using Gantry.Web.Actions;
using Gantry.Web.Client;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Sections;
using Microsoft.AspNetCore.Components.WebAssembly.Hosting;
using Microsoft.JSInterop;

var builder = WebAssemblyHostBuilder.CreateDefault(args);
builder.RootComponents.Add<App>("#app");

// Not HeadOutlet, which asks the browser for the old title: that first call takes a twentieth of a second.
builder.RootComponents.Add(
    typeof(SectionOutlet),
    "head > title",
    ParameterView.FromDictionary(new Dictionary<string, object?> { [nameof(SectionOutlet.SectionName)] = "title" })
);

builder.Services.AddSingleton(
    new HttpClient { BaseAddress = new Uri(builder.HostEnvironment.BaseAddress), Timeout = Timeout.InfiniteTimeSpan }
);
builder.Services.AddSingleton<BrowserTimeProvider>();
builder.Services.AddSingleton<TimeProvider>(services => services.GetRequiredService<BrowserTimeProvider>());
builder.Services.AddSingleton<GantryApiClient>();
builder.Services.AddSingleton<ClusterStateCache>();
builder.Services.AddSingleton<ServerConnection>();
builder.Services.AddSingleton<ActionTracker>();
builder.Services.AddSingleton<ActionRunner>();
builder.Services.AddScoped<StackDraftStorage>();
var host = builder.Build();

// boot.js starts the runtime while the user still types into the login form.
await host.Services.GetRequiredService<IJSRuntime>().InvokeVoidAsync("gantry.whenLoggedIn");
await host.RunAsync();
