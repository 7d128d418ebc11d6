package plugin

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/pkg/browser"
	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/cmd/plugin/ui"
)

func newUI(connect connector) *cobra.Command {
	var selected selection
	options := ui.Options{Connect: selected.narrow(connect)}
	var address string
	var noBrowser, noToken bool
	c := &cobra.Command{
		Use:   "ui",
		Short: "Shows the fleets in your browser",
		Long: `Shows the fleets in your browser.

This serves a live page on your computer, prints its address, and runs until you press Ctrl-C.
Anything you do on the page uses your own permissions.`,
		Example: `  kubectl relayfleet ui

  # Show one namespace, and refuse all changes
  kubectl relayfleet ui -n shop --read-only`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			listener, err := ui.Listen(ctx, address)
			if err != nil {
				return err
			}
			defer func() { _ = listener.Close() }()
			options.Flags = connectionFlags(c)
			if !noToken {
				options.Token = rand.Text()
			}
			server, err := ui.New(ctx, options)
			if err != nil {
				return err
			}
			fmt.Fprintln(c.OutOrStdout(), server.URL(listener))
			if !noBrowser {
				go openBrowser(c, server.BrowserURL(listener)) // Some openers return only when the browser ends.
			}
			return server.Serve(ctx, listener)
		},
	}
	c.Flags().StringVar(&address, "listen", "127.0.0.1:8642", "the loopback address to serve the page on; port 0 picks a free port")
	c.Flags().StringVar(&options.BasePath, "base-path", "/", "the URL path of the page")
	c.Flags().BoolVar(&options.ReadOnly, "read-only", false, "refuse to suspend, resume, replay and discard")
	c.Flags().BoolVar(&noBrowser, "no-browser", false, "print the address without opening a browser")
	c.Flags().BoolVar(&noToken, "no-token", false,
		"leave the random token out of the address, so that every user of this computer can use the page")
	selected.addFlags(c, showAllNamespaces)
	return c
}

func openBrowser(c *cobra.Command, url string) {
	browser.Stdout, browser.Stderr = nil, nil // Without a browser, xdg-open lists each one that it has tried.
	if err := browser.OpenURL(url); err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "Could not start a browser. Open the address yourself.")
	}
}
